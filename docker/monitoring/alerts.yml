# Alert rules for Prometheus: `rule_files: [alerts.yml]`. Each says what is wrong and what to do. The bounds fit a
# gateway that serves people; make them your own.

groups:
  - name: streamld
    rules:
      - alert: StreamldDown
        expr: up{job="streamld"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Its log says why it ended. Readers come back by themselves when it runs again.

      - alert: StreamldRefusesPublishes
        expr: rate(streamld_publishes_refused_total[5m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses publishes"
          description: The store is unavailable, full or too slow. The log and /readyz have the cause.

      - alert: StreamldAnswersWithErrors
        expr: |
          sum by (instance) (rate(streamld_http_responses_total{class="5xx"}[5m]))
            / sum by (instance) (rate(streamld_http_responses_total[5m])) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} answers more than 1 % of the requests with an error of its own"
          description: Look for `request refused status=5` in its log.

      - alert: StreamldPublishesSlowly
        expr: |
          histogram_quantile(0.99, sum by (instance, le) (rate(streamld_publish_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "One publish in a hundred takes more than half a second on {{ $labels.instance }}"
          description: The disk or Postgres is slow, or another program holds a stream in a transaction.

      - alert: StreamldDeliversSlowly
        expr: |
          histogram_quantile(0.99, sum by (instance, le) (rate(streamld_commit_to_wire_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "One event in a hundred leaves {{ $labels.instance }} more than half a second late"
          description: Its processors are busy; add gateways or processors.

      - alert: StreamldConsumerIsBehind
        expr: max by (stream, consumer) (streamld_consumer_lag_events) > 10000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.consumer }} is {{ $value }} events behind in {{ $labels.stream }}"
          description: It has stopped, or is slower than the stream's publishers.

      - alert: StreamldConsumerLostEvents
        expr: max by (stream, consumer) (streamld_consumer_lost_events) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} events of {{ $labels.stream }} were trimmed before {{ $labels.consumer }} handled them"
          description: Repair the consumer's state, then move its offset with `streamld consumers --reset`.

      - alert: StreamldReadersLostEvents
        expr: increase(streamld_gaps_total{reason="trimmed"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Events were deleted on {{ $labels.instance }} before everybody had read them"
          description: Keep more events, or trim with `guard=consumers`.

      - alert: StreamldRefusesAtALimit
        expr: sum by (instance, limit) (rate(streamld_refused_total[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses clients: {{ $labels.limit }}"
          description: One client takes too much, or the limit is too low for all. The log has their addresses.

      - alert: StreamldIsNearlyFull
        expr: streamld_connections / streamld_connections_max > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has nine tenths of the connections that it serves"
          description: Add a gateway, or raise --max-connections and the file limit.

      - alert: StreamldMemoryIsShort
        expr: streamld_memory_short == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The container of {{ $labels.instance }} is short of memory"
          description: New clients are refused until there is room. Give it more, or add a gateway.

      - alert: StreamldNearsFileLimit
        expr: streamld_process_open_fds / streamld_process_max_fds > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used 80 % of its file descriptors"
          description: Raise LimitNOFILE, or add a gateway. At the limit it refuses connections.

      - alert: StreamldStreamIsHeld
        expr: streamld_store_held_streams > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Publishes wait for another program's transaction"
          description: The log names the process in Postgres that has not committed. End it.

      - alert: StreamldLooksByPolling
        expr: streamld_store_wakes_by_polling == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} hears late of what others publish"
          description: Behind a pooler, set --postgres-listen-url to Postgres itself.

      - alert: StreamldSettingsHaveAFault
        expr: streamld_config_last_reload_successful == 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} could not read its settings or tokens anew"
          description: The old ones hold until it is restarted; then it would not start. Its log names the fault.

      - alert: StreamldCertificateExpires
        expr: streamld_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in less than two weeks"
          description: Renew it and reload the gateway, which goes on with the old one until then.

      - alert: StreamldStoreLogGrows
        expr: streamld_store_log_bytes > 64 * 1024 * 1024
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The write-ahead log of {{ $labels.instance }}'s SQLite file does not get smaller"
          description: A program keeps a read transaction open. End it, before the disk is full.

      - alert: StreamldLogIsStuck
        expr: increase(streamld_log_lines_lost_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} loses lines of its log"
          description: Whatever reads its standard error hangs or is too slow.

      - alert: StreamldMirrorDoesNotCopy
        expr: streamld_mirror_connected == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} gets nothing from its upstream"
          description: Its readers hear of no new events. Its log has the cause.

      - alert: StreamldMirrorRefusesStreams
        expr: streamld_mirror_refused_streams > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has streams that contradict its upstream"
          description: They are not copied any more. The log names each, and what mends it.
