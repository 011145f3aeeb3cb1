# Prometheus alert rules for streamld. Load them with `rule_files: [alerts.yml]`. The thresholds suit an interactive
# application; adjust them to your workload. See docs/operations/monitoring.md.

groups:
  - name: streamld
    rules:
      - alert: StreamldDown
        expr: up{job="streamld"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Gateway {{ $labels.instance }} is not responding"
          description: Check the gateway's log and restart it. Subscribers reconnect automatically.

      # These two cover all problems of /streamld/status, except those that have their own alert below.
      - alert: StreamldReportsAnError
        expr: |
          streamld_problems{severity="error",
            type!~"capture-stale|login-keys-.*|revocations-(missing|outdated)|(mirror|replica)-.*"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Gateway {{ $labels.instance }} reports the problem {{ $labels.type }}"
          description: The gateway's dashboard and `streamld doctor` show the cause and the remedy.

      - alert: StreamldReportsAWarning
        expr: |
          streamld_problems{severity="warning",
            type!~"capture-problem|login-keys-.*|replica-.*|retention-held"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Gateway {{ $labels.instance }} reports the problem {{ $labels.type }}"
          description: The gateway's dashboard and `streamld doctor` show the cause and the remedy.

      - alert: StreamldRefusesPublishes
        expr: rate(streamld_publishes_failed_total[5m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Gateway {{ $labels.instance }} is refusing publishes"
          description: The store is unavailable, full or too slow, or a schema is unusable. Run `streamld doctor`.

      - alert: StreamldAnswersWithErrors
        expr: |
          sum by (instance) (rate(streamld_http_responses_total{class="5xx"}[5m]))
            / sum by (instance) (rate(streamld_http_responses_total[5m])) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "More than 1% of the responses of {{ $labels.instance }} are server errors"
          description: Search the gateway's log for `request refused status=5`.

      - alert: StreamldPublishesSlowly
        expr: |
          histogram_quantile(0.99, sum by (instance, le) (rate(streamld_publish_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The 99th percentile of publish latency on {{ $labels.instance }} exceeds 0.5 s"
          description: Check for a slow disk, a slow Postgres server, or an open transaction that locks a stream.

      - alert: StreamldDeliversSlowly
        expr: |
          histogram_quantile(0.99, sum by (instance, le) (rate(streamld_commit_to_wire_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The 99th percentile of delivery latency on {{ $labels.instance }} exceeds 0.5 s"
          description: The gateway is short of CPU time. Add CPU cores or gateways.

      - alert: StreamldConsumerIsBehind
        expr: max by (stream, consumer) (streamld_consumer_lag_events) > 10000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Consumer {{ $labels.consumer }} lags by {{ $value }} events in {{ $labels.stream }}"
          description: Check whether the consumer has stopped or is slower than the stream's publishers.

      # Names can contain any character. The command has them in single quotes, in which only that quote is special.
      - alert: StreamldConsumerHoldsBackRetention
        expr: max without (instance) (streamld_retention_held_seconds) > 900
        labels: { severity: warning }
        annotations:
          summary: "Consumer {{ $labels.consumer }} prevents the deletion of events in {{ or $labels.match $labels.stream }}"
          description: >-
            Let its worker catch up, or delete the consumer with
            `streamld consumers {{ if $labels.match }}--match {{ end }}--delete --
            '{{ or $labels.match $labels.stream | reReplaceAll "'" "'\\''" }}'
            '{{ $labels.consumer | reReplaceAll "'" "'\\''" }}'`.

      - alert: StreamldConsumerLostEvents
        expr: max by (stream, consumer) (streamld_consumer_lost_events) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} events of {{ $labels.stream }} were trimmed before {{ $labels.consumer }} read them"
          description: Repair the consumer's state, and then set its offset with `streamld consumers --reset`.

      - alert: StreamldReadersLostEvents
        expr: increase(streamld_gaps_total{reason="trimmed"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Events were trimmed before subscribers of {{ $labels.instance }} received them"
          description: Keep events longer, or give the subscribers consumers, for which retention rules wait.

      - alert: StreamldRefusesAtALimit
        expr: sum by (instance, limit) (rate(streamld_refused_total[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Gateway {{ $labels.instance }} is refusing clients at the limit {{ $labels.limit }}"
          description: Find the clients' addresses in the gateway's log. If many clients are affected, raise the limit.

      - alert: StreamldIsNearlyFull
        expr: streamld_connections / streamld_connections_max > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Gateway {{ $labels.instance }} is using more than 90% of its allowed connections"
          description: Add a gateway, or raise --max-connections and the file descriptor limit.

      - alert: StreamldMemoryIsShort
        expr: streamld_memory_short == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The container of {{ $labels.instance }} is almost out of memory"
          description: The gateway is refusing new readers. Raise the container's memory limit, or add a gateway.

      - alert: StreamldNearsFileLimit
        expr: streamld_process_open_fds / streamld_process_max_fds > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Gateway {{ $labels.instance }} is using more than 80% of its file descriptors"
          description: Raise LimitNOFILE, or add a gateway. At the limit, the gateway refuses connections.

      - alert: StreamldLooksByPolling
        expr: streamld_store_wakes_by_polling == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Gateway {{ $labels.instance }} receives events from other processes late"
          description: >-
            The gateway receives no notifications and is polling. If it connects through a pooler, set
            --postgres-listen-url to a direct Postgres connection.

      - alert: StreamldSettingsHaveAFault
        expr: streamld_config_last_reload_successful == 0
        labels: { severity: warning }
        annotations:
          summary: "Gateway {{ $labels.instance }} failed to reload its settings or credentials"
          description: >-
            The gateway is still using the previous values, and would fail to start after a restart. Fix the error
            that its log reports, and reload again.

      - alert: StreamldCertificateExpires
        expr: streamld_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires within 14 days"
          description: >-
            Renew the certificate. The gateway loads the new files automatically; if it does not, its log has the
            reason.

      - alert: StreamldTlsHandshakesFail
        expr: >-
          rate(streamld_tls_handshake_failures_total[10m]) / rate(streamld_connections_opened_total[10m]) > 0.2
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Many clients of {{ $labels.instance }} fail in the TLS handshake"
          description: >-
            Check the certificate's host names, dates and chain. The gateway's log has the reason for the failures.

      - alert: StreamldHasNoJwtKeys
        expr: streamld_jwks_keys == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Gateway {{ $labels.instance }} has no keys from {{ $labels.source }}"
          description: The gateway rejects this provider's tokens. Its log says why it cannot fetch the keys.

      - alert: StreamldCannotFetchJwtKeys
        expr: streamld_jwks_up == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Gateway {{ $labels.instance }} cannot fetch keys from {{ $labels.source }}"
          description: >-
            The gateway keeps the keys that it has, but would miss a key rotation and lose them at a restart. Its log
            has the reason.

      - alert: StreamldCannotReadRevocations
        expr: streamld_revocations_up == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Gateway {{ $labels.instance }} cannot read the revocations"
          description: JWTs and proxy users receive no events. The gateway's log has the cause and the remedy.

      - alert: StreamldStoreLogGrows
        expr: streamld_store_log_bytes > 64 * 1024 * 1024
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The SQLite write-ahead log of {{ $labels.instance }} stays larger than 64 MiB"
          description: Another program is keeping a read transaction open. End it before the disk fills up.

      - alert: StreamldLogIsStuck
        expr: increase(streamld_log_lines_lost_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Gateway {{ $labels.instance }} is dropping log lines"
          description: The program that reads the gateway's standard error is stuck or too slow. Check that program.

      - alert: StreamldReplicaLags
        expr: streamld_replica_lag_seconds > 30
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Read replica {{ $labels.instance }} lags behind its primary"
          description: Subscribers of the replica receive new events late or not at all. Check the standby's log.

      - alert: StreamldReplicaPatternsStalled
        expr: streamld_replica_patterns_stalled == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Patterns cannot advance on read replica {{ $labels.instance }}"
          description: Run a gateway without `--read-only` on the primary.

      - alert: StreamldMirrorDoesNotCopy
        expr: streamld_mirror_connected == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Mirror {{ $labels.instance }} is not copying from its upstream"
          description: Subscribers of the mirror receive no new events. Check the mirror's log for the cause.

      - alert: StreamldMirrorRefusesStreams
        expr: streamld_mirror_refused_streams > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Mirror {{ $labels.instance }} has stopped copying some streams"
          description: The copies conflict with the upstream. Search the log for `cannot mirror the stream`.

      # A capture is also stale during its first load and during an automatic repair. Increase `for` if those take longer.
      - alert: StreamldCaptureIsStale
        expr: streamld_captures_stale > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Captured streams of {{ $labels.instance }} may differ from their tables"
          description: The gateway's dashboard and `streamld doctor` list each stream with the cause and the remedy.

      - alert: StreamldCaptureOmitsChanges
        expr: streamld_capture_unpublished_changes > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Gateway {{ $labels.instance }} reports {{ $value }} unpublished changes of captured tables"
          description: The gateway's dashboard and `streamld doctor` list each stream with the cause and the remedy.
