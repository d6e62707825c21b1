# Alert rules for Prometheus, over the figures that nodes serve at `metrics` in
# node.yaml (loopback: scrape them through an agent on the same machine). Each
# says what it means and what to do, as docs/operating.md does; tests hold both together.
# The scrape job must be named statnet, and no two targets may have the same labels.
# Check with: promtool check rules deploy/alerts.yaml
#
# A series disappears with its node or its agent, and any look-back window expires. So the rules
# named statnet:*:seen record what has ever been scraped, by renewing their own last value. They
# forget only if Prometheus does not evaluate them for a day.
groups:
  - name: statnet-ledger
    rules:
      - record: statnet:verifiers:seen
        expr: group(statnet_raft_state or statnet_last_cosigned_age_seconds) or last_over_time(statnet:verifiers:seen[1d])
      - alert: StatnetDiverged
        expr: statnet_diverged == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }}: this verifier's files contradict the cluster's; it signs nothing more"
          action: "keep its data_dir with the evidence folder, and let a new verifier take its place"
      - alert: StatnetNotCosigned
        expr: >-
          statnet_last_cosigned_age_seconds > 900
          or statnet:verifiers:seen and on() absent(statnet_last_cosigned_age_seconds)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ or $labels.node "all verifiers" }}: no checkpoint has had a quorum of signatures for 15 minutes; queries stop'
          action: "statnet status names it; there sudo systemctl start statnet-verifier, or -server, -gateway, then sudo statnet doctor"
      - alert: StatnetVerifierMissing
        expr: statnet_quorum_missing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "verifier {{ $labels.verifier }} does not sign, as {{ $labels.node }} sees it"
          action: "statnet status names it; there sudo systemctl start statnet-verifier, or -server, -gateway, then sudo statnet doctor"
      - alert: StatnetNoLeader
        expr: >-
          (sum(statnet_raft_state{state="Leader"}) or vector(0)) < 1
          and on() statnet:verifiers:seen
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "no verifier leads: records are not taken"
          action: "statnet status names it; there sudo systemctl start statnet-verifier, or -server, -gateway, then sudo statnet doctor"
      - alert: StatnetVerdictsDisagree
        expr: statnet_verdict_conflicts_total > 0 # until the verifier that counted it is restarted
        labels: {severity: critical}
        annotations:
          summary: "verifiers judged one item both valid and invalid: one of them lies or is broken"
          action: "use no number, keep the output and the evidence folder; statnet ledger evidence FILE names who signed what"
      - alert: StatnetClockSkew
        expr: abs(statnet_clock_skew_seconds) > 30 or abs(statnet_clock_offset_seconds) > 30
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the clock of {{ or $labels.verifier $labels.node }} is {{ $value }} s off, as {{ $labels.node }} sees it"
          action: "timedatectl on both machines"
      - alert: StatnetDiskLow
        expr: statnet_disk_free_bytes >= 0 and statnet_disk_free_bytes < 4294967296
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }}: less than 4 GiB free; below 2 GiB ciphertexts are refused, below 1 GiB records"
          action: "make room, then start the node again if it has stopped; blob_quota and keep_blobs in node.yaml set bounds"

  - name: statnet-nodes
    rules:
      - record: statnet:target:seen
        expr: group without () (up{job="statnet"}) or last_over_time(statnet:target:seen[1d])
      - record: statnet:node:seen
        expr: group without (version) (statnet_build_info{job="statnet"}) or last_over_time(statnet:node:seen[1d])
      # The nodes that show no figures under any target, although the roster has them or is unknown.
      - record: statnet:node:missing
        expr: >-
          (statnet:node:seen unless on (node) statnet_build_info)
          and (
            statnet:node:seen and on (node) label_replace(statnet_member, "node", "$1", "member", "(.*)")
            or statnet:node:seen unless on () statnet_member
          )
      # A target that fails, or one that has disappeared, unless its node has moved or was removed.
      - alert: StatnetDown
        expr: >-
          up{job="statnet"} == 0
          or (statnet:target:seen unless up{job="statnet"})
            unless (statnet:target:seen and ignoring (node) statnet:node:seen unless ignoring (node) statnet:node:missing)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} shows no figures"
          action: "statnet status names it; there sudo systemctl start statnet-verifier, or -server, -gateway, then sudo statnet doctor"
      - alert: StatnetUnhealthy
        expr: statnet_healthy == 0 or statnet_gateway_healthy == 0 or statnet_radio_up == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.gateway $labels.node }} runs, but cannot record or cannot take part in queries"
          action: "statnet status gives the cause and the remedy in the node's line"
      - alert: StatnetGatewayDetached
        expr: statnet_link_up == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "gateway {{ or $labels.gateway $labels.node }} holds no link: its patients are missing from answers"
          action: "sudo statnet doctor on the gateway"
      - alert: StatnetGatewaySuspended
        expr: max by (gateway) (statnet_gateway_suspended) == 1
        labels: {severity: critical}
        annotations:
          summary: "gateway {{ $labels.gateway }} has contradicted itself: its patients are missing from every answer"
          action: "find out why: statnet ledger log lists the EVIDENCE. Then statnet roster propose --remove gateway/gw-2 --add gateway/gw-2=KEY, with its key from statnet roster show"
      - alert: StatnetSecondMachine
        expr: statnet_gateway_rival == 1
        labels: {severity: critical}
        annotations:
          summary: "two machines run as gateway {{ $labels.gateway }}; the second one is turned away"
          action: "end the second machine, or let it join as a gateway of its own: statnet token create"
      - alert: StatnetPatchFailed
        expr: statnet_patch_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} takes nothing from patch {{ $labels.patch }}: its patient is missing from answers"
          action: "statnet status --patches says why; the others go on"
      - alert: StatnetGatewayNotCommitted
        expr: >-
          statnet_committed_through_seconds > 0 and time() - statnet_committed_through_seconds > 3600
          or statnet_committed_through_seconds == 0 and statnet_committed_through_seconds offset 1h == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has committed no epoch for an hour; after 7 days they cannot be committed any more"
          action: "wait; what is 7 days old is in no answer any more. If it does not go on, read journalctl -u statnet-gateway"
      - alert: StatnetOpeningsRunOut
        expr: statnet_openings_left < 32
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }}: {{ $value }} openings are left under the collective key"
          action: "start all servers: they make the next key together. Replace one that is lost for good: statnet token create --role server --id NEW --replaces ID"
      - alert: StatnetKeyPartMissing
        expr: statnet_key_epoch > 0 and statnet_key_part_held == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} has no part of the collective key in force: it cannot help to open a result"
          action: "start all servers: they make the next key together. Replace one that is lost for good: statnet token create --role server --id NEW --replaces ID"

  - name: statnet-identity
    rules:
      - alert: StatnetCertificateNotRenewed
        expr: time() - statnet_certificate_renew_seconds > 21600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }}: its certificate should have been renewed 6 hours ago"
          action: "sudo systemctl start statnet-issuer. If the certificate has ended: statnet token create, then statnet enroll TOKEN --again"
      - alert: StatnetCertificateEnds
        expr: statnet_certificate_expires_seconds - time() < 86400
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }}: its certificate ends within a day; everyone will refuse it then"
          action: "sudo systemctl start statnet-issuer. If the certificate has ended: statnet token create, then statnet enroll TOKEN --again"
      - alert: StatnetIssuerEnds
        expr: statnet_issuer_expires_seconds - time() < 7776000
        labels: {severity: warning}
        annotations:
          summary: "the issuer of {{ $labels.role }} certificates ends within 90 days"
          action: "statnet issuer create --ca ward/ca on the operator's machine"
      - alert: StatnetConfigRefused
        expr: statnet_config_ok == 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }}: node.yaml was found wrong on the last reload; the one before is in force"
          action: "sudo statnet config validate names the line"
