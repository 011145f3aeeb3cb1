# One gateway with a SQLite store on a persistent volume. It needs a Secret named streamld with a token file.
# See docs/operations/containers.md.

apiVersion: v1
kind: Service
metadata:
  name: streamld
spec:
  selector:
    app.kubernetes.io/name: streamld
  ports:
    - name: http
      port: 8080
      targetPort: http
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: streamld
spec:
  # Each replica would have its own SQLite store. To run several gateways, use Postgres.
  replicas: 1
  serviceName: streamld
  selector:
    matchLabels:
      app.kubernetes.io/name: streamld
  template:
    metadata:
      labels:
        app.kubernetes.io/name: streamld
    spec:
      # This must be longer than --drain-delay and --drain together.
      terminationGracePeriodSeconds: 30
      # Otherwise Kubernetes sets variables such as STREAMLD_PORT, which look like settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: gateway
          # Replace this with the name of the image in your registry.
          image: registry.example/streamld:0.5.0
          args:
            - serve
            - --listen=0.0.0.0:8080
            - --store=sqlite:/data/streamld.db
            - --tokens=/etc/streamld/tokens
            # The gateway keeps serving until Kubernetes has removed it from the Service.
            - --drain-delay=5s
            - --drain=10s
          ports:
            - name: http
              containerPort: 8080
          # The first start after an upgrade may have to index a large store. This allows ten minutes.
          startupProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tokens, mountPath: /etc/streamld, readOnly: true }
            - { name: restore, mountPath: /tmp }
      volumes:
        - name: tokens
          secret:
            secretName: streamld
            defaultMode: 0440
        # Holds a backup while you restore it.
        - name: restore
          emptyDir: {}
  volumeClaimTemplates:
    # The storage class must provide a disk. The gateway refuses a network file system such as NFS.
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
