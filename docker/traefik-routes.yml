# Traefik's routes to one gateway on the same machine. See "Traefik" in docs/operations/proxies.md.

tls:
  certificates:
    - certFile: /etc/ssl/events.example/fullchain.pem
      keyFile: /etc/ssl/events.example/privkey.pem
http:
  routers:
    streamld:
      rule: Host(`events.example`)
      tls: {}
      middlewares: [streamld-headers]
      service: streamld
    streamld-sse:
      # Unlike EventSource, fetch() sends Sec-Fetch-Mode without Cache-Control. It needs the error status.
      rule: >-
        Host(`events.example`) && Method(`GET`) && HeaderRegexp(`Accept`, `text/event-stream`)
        && (!HeaderRegexp(`Sec-Fetch-Mode`, `.`) || HeaderRegexp(`Cache-Control`, `.`))
      tls: {}
      middlewares: [streamld-headers, streamld-errors]
      service: streamld
    streamld-upload:
      rule: Host(`events.example`) && (Query(`each`, `line`) || HeaderRegexp(`Content-Type`, `^text/event-stream`))
      tls: {}
      middlewares: [streamld-headers, streamld-close]
      service: streamld
  services:
    streamld:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:8080
    streamld-down:
      middlewares: [streamld-retry]
      weighted:
        services:
          - name: noop@internal
  middlewares:
    # Traefik itself replaces or removes the X-Forwarded headers that the client sent.
    streamld-headers:
      headers:
        customRequestHeaders: { Forwarded: "" }
    # Otherwise, an HTTP/1.1 writer would get a rejection only at the end of its body.
    streamld-close:
      headers:
        customResponseHeaders: { Connection: close }
    # While the gateway is down, send an empty event stream, so that EventSource retries.
    streamld-errors:
      errors:
        status: ["502-504"]
        statusRewrites: { "502-504": 200 }
        service: streamld-down
    streamld-retry:
      headers:
        customResponseHeaders: { Content-Type: text/event-stream, Cache-Control: no-store }
        accessControlAllowOriginListRegex: [".+"]
        accessControlAllowCredentials: true
