# Cases for deploy/alerts.yaml: promtool test rules alerts_test.yaml, or make alerts.
rule_files: [../../../deploy/alerts.yaml]
evaluation_interval: 5m
tests:
  - name: all verifiers down for 25 hours
    interval: 5m
    input_series:
      - {series: 'up{job="statnet",instance="v1"}', values: '1 1 0+0x310'}
      - {series: 'statnet_raft_state{job="statnet",instance="v1",node="verifier/v1",state="Leader"}', values: '1 1 stale'}
      - {series: 'statnet_last_cosigned_age_seconds{job="statnet",instance="v1",node="verifier/v1"}', values: '1 1 stale'}
    promql_expr_test:
      - expr: &firing 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 1h
        exp_samples: &outage
          - {labels: '{alertname="StatnetDown",instance="v1"}', value: 1}
          - {labels: '{alertname="StatnetNoLeader"}', value: 1}
          - {labels: '{alertname="StatnetNotCosigned"}', value: 1}
      - {expr: *firing, eval_time: 25h, exp_samples: *outage}

  - name: a Prometheus that sees a gateway only, which is down
    interval: 5m
    input_series:
      - {series: 'up{job="statnet",instance="gw-1"}', values: '1 1 0+0x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1h, exp_samples: [{labels: '{alertname="StatnetDown",instance="gw-1"}', value: 1}]}

  - name: a server's machine dies with its agent, and returns after 25 hours; a conflict of verdicts does not expire
    interval: 5m
    input_series:
      - {series: 'up{job="statnet",instance="s1"}', values: '1 1 _x300 1+0x5'}
      - {series: 'statnet_raft_state{job="statnet",instance="v1",node="verifier/v1",state="Leader"}', values: '1+0x310'}
      - {series: 'statnet_last_cosigned_age_seconds{job="statnet",instance="v1",node="verifier/v1"}', values: '1+0x310'}
      - {series: 'statnet_verdict_conflicts_total{job="statnet",instance="v1",node="verifier/v1"}', values: '0 1+0x310'}
    promql_expr_test:
      - expr: *firing
        eval_time: 1h
        exp_samples: &dead
          - {labels: '{alertname="StatnetDown",instance="s1"}', value: 1}
          - &conflict {labels: '{alertname="StatnetVerdictsDisagree",instance="v1"}', value: 1}
      - {expr: *firing, eval_time: 25h, exp_samples: *dead}
      - {expr: *firing, eval_time: 25h20m, exp_samples: [*conflict]}

  - name: of the targets that disappear, a removed or moved node is not missed, but a successor at its address is
    interval: 5m
    input_series:
      - {series: 'statnet_member{job="statnet",instance="v1",node="verifier/v1",member="gateway/moved"}', values: '1+0x12'}
      - {series: 'statnet_member{job="statnet",instance="v1",node="verifier/v1",member="server/s4"}', values: '1+0x12'}
      - {series: 'up{job="statnet",instance="a"}', values: '1 1'}
      - {series: 'statnet_build_info{job="statnet",instance="a",node="gateway/removed",version="1"}', values: '1 1'}
      - {series: 'up{job="statnet",instance="b"}', values: '1 1'}
      - {series: 'statnet_build_info{job="statnet",instance="b",node="gateway/moved",version="1"}', values: '1 1'}
      - {series: 'up{job="statnet",instance="c"}', values: '_ _ 1+0x10'}
      - {series: 'statnet_build_info{job="statnet",instance="c",node="gateway/moved",version="2"}', values: '_ _ 1+0x10'}
      - {series: 'up{job="statnet",instance="d"}', values: '1 1 1 1'}
      - {series: 'statnet_build_info{job="statnet",instance="d",node="server/s3",version="1"}', values: '1 1 stale'}
      - {series: 'statnet_build_info{job="statnet",instance="d",node="server/s4",version="1"}', values: '_ _ 1 1'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1h, exp_samples: [{labels: '{alertname="StatnetDown",instance="d"}', value: 1}]}

  - name: nodes that run but cannot work
    interval: 5m
    input_series:
      - {series: 'statnet_healthy{instance="gw-1",node="gateway/gw-1"}', values: '0+0x18'}
      - {series: 'statnet_clock_offset_seconds{instance="gw-1",node="gateway/gw-1"}', values: '-3600+0x18'}
      - {series: 'statnet_healthy{instance="gw-2",node="gateway/gw-2"}', values: '0+0x18'}
      - {series: 'statnet_radio_up{instance="gw-2",node="gateway/gw-2"}', values: '0+0x18'}
      - {series: 'statnet_committed_through_seconds{instance="gw-3",node="gateway/gw-3"}', values: '0+0x18'}
      - {series: 'statnet_gateway_healthy{instance="s1",node="server/s1",gateway="gw-4"}', values: '0+0x18'}
    promql_expr_test:
      - expr: *firing
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="StatnetUnhealthy",instance="gw-1"}', value: 1}
          - {labels: '{alertname="StatnetClockSkew",instance="gw-1"}', value: 1}
          - {labels: '{alertname="StatnetUnhealthy",instance="gw-2"}', value: 1}
          - {labels: '{alertname="StatnetGatewayNotCommitted",instance="gw-3"}', value: 1}
          - {labels: '{alertname="StatnetUnhealthy",instance="s1"}', value: 1}

  - name: a healthy cluster stays quiet, through a restart and an update
    interval: 5m
    input_series:
      - {series: 'up{job="statnet",instance="v1"}', values: '1+0x24'}
      - {series: 'statnet_build_info{job="statnet",instance="v1",node="verifier/v1",version="1"}', values: '1+0x24'}
      - {series: 'statnet_raft_state{job="statnet",instance="v1",node="verifier/v1",state="Leader"}', values: '1+0x24'}
      - {series: 'statnet_last_cosigned_age_seconds{job="statnet",instance="v1",node="verifier/v1"}', values: '299+0x24'}
      - {series: 'statnet_verdict_conflicts_total{job="statnet",instance="v1",node="verifier/v1"}', values: '0+0x24'}
      - {series: 'statnet_member{job="statnet",instance="v1",node="verifier/v1",member="gateway/gw-1"}', values: '1+0x24'}
      - {series: 'up{job="statnet",instance="gw-1"}', values: '1 1 0 1+0x21'}
      - {series: 'statnet_build_info{job="statnet",instance="gw-1",node="gateway/gw-1",version="1"}', values: '1 1 stale'}
      - {series: 'statnet_build_info{job="statnet",instance="gw-1",node="gateway/gw-1",version="2"}', values: '_ _ _ 1+0x21'}
      - {series: 'statnet_healthy{job="statnet",instance="gw-1",node="gateway/gw-1"}', values: '0 1 stale 0 1+0x20'}
      - {series: 'statnet_committed_through_seconds{job="statnet",instance="gw-1",node="gateway/gw-1"}', values: '0 0 stale 600+300x21'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[2h])', eval_time: 2h, exp_samples: []}

  - name: a Prometheus that scrapes other jobs stays quiet
    interval: 5m
    input_series:
      - {series: 'up{job="node",instance="down"}', values: '1 0+0x12'}
      - {series: 'up{job="node",instance="gone"}', values: '1 1'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS[1h])', eval_time: 1h, exp_samples: []}

  - name: a patch is disconnected twice
    interval: 1m
    input_series:
      - {series: 'statnet_patch_up{node="gateway/gw-1",patch="a"}', values: '1x29 0x39 1x29 0x39 1x30'}
      - {series: 'statnet_patch_receiving{node="gateway/gw-1",patch="a"}', values: '1x29 0x39 1x29 0x39 1x30'}
      - {series: 'statnet_patch_off_skin{node="gateway/gw-1",patch="a"}', values: '0x170'}
    promql_expr_test:
      - {expr: &patches 'count by (alertname, patch) (ALERTS{alertstate="firing"})', eval_time: 45m, exp_samples: []}
      - {expr: *patches, eval_time: 50m, exp_samples: [{labels: '{alertname="StatnetPatchDisconnected",patch="a"}', value: 1}]}
      - {expr: *patches, eval_time: 80m, exp_samples: []}
      - {expr: *patches, eval_time: 125m, exp_samples: [{labels: '{alertname="StatnetPatchDisconnected",patch="a"}', value: 1}]}
      - {expr: *patches, eval_time: 155m, exp_samples: []}

  - name: a patch is off the skin twice
    interval: 1m
    input_series:
      - {series: 'statnet_patch_up{node="gateway/gw-1",patch="a"}', values: '1x170'}
      - {series: 'statnet_patch_receiving{node="gateway/gw-1",patch="a"}', values: '1x170'}
      - {series: 'statnet_patch_off_skin{node="gateway/gw-1",patch="a"}', values: '0x29 1x39 0x29 1x39 0x30'}
    promql_expr_test:
      - {expr: *patches, eval_time: 45m, exp_samples: []}
      - {expr: *patches, eval_time: 50m, exp_samples: [{labels: '{alertname="StatnetPatchOffSkin",patch="a"}', value: 1}]}
      - {expr: *patches, eval_time: 80m, exp_samples: []}
      - {expr: *patches, eval_time: 125m, exp_samples: [{labels: '{alertname="StatnetPatchOffSkin",patch="a"}', value: 1}]}
      - {expr: *patches, eval_time: 155m, exp_samples: []}

  - name: a battery wavers about the limit and is changed; others are at the limit, misread once or unknown
    interval: 1m
    input_series:
      - {series: 'statnet_patch_up{node="gateway/gw-1",patch="a"}', values: '1x90'}
      - {series: 'statnet_patch_up{node="gateway/gw-1",patch="b"}', values: '1x90'}
      - {series: 'statnet_patch_up{node="gateway/gw-1",patch="c"}', values: '1x90'}
      - {series: 'statnet_patch_up{node="gateway/gw-1",patch="d"}', values: '1x90'}
      - {series: 'statnet_patch_battery_percent{node="gateway/gw-1",patch="a"}', values: '16x29 14x5 15x4 14x5 15x4 14x7 100x30'}
      - {series: 'statnet_patch_battery_percent{node="gateway/gw-1",patch="b"}', values: '15x90'}
      - {series: 'statnet_patch_battery_percent{node="gateway/gw-1",patch="c"}', values: '80x29 0 80x60'}
    promql_expr_test:
      - {expr: *patches, eval_time: 40m, exp_samples: []}
      - {expr: *patches, eval_time: 45m, exp_samples: [{labels: '{alertname="StatnetPatchBatteryLow",patch="a"}', value: 1}]}
      - {expr: *patches, eval_time: 60m, exp_samples: [{labels: '{alertname="StatnetPatchBatteryLow",patch="a"}', value: 1}]}
      - {expr: *patches, eval_time: 75m, exp_samples: []}

  - name: a link that is up and rarely delivers, and one that rarely fails
    interval: 1m
    input_series:
      - {series: 'statnet_patch_up{node="gateway/gw-1",patch="a"}', values: '1x40'}
      - {series: 'statnet_patch_receiving{node="gateway/gw-1",patch="a"}', values: '1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3'}
      - {series: 'statnet_patch_up{node="gateway/gw-1",patch="b"}', values: '1x40'}
      - {series: 'statnet_patch_receiving{node="gateway/gw-1",patch="b"}', values: '0 1x3 0 1x3 0 1x3 0 1x3 0 1x3 0 1x3 0 1x3 0 1x3'}
    promql_expr_test:
      - {expr: *patches, eval_time: 35m, exp_samples: [{labels: '{alertname="StatnetPatchDisconnected",patch="a"}', value: 1}]}

  - name: a patch off the skin keeps falling asleep
    interval: 1m
    input_series:
      - {series: 'statnet_patch_up{node="gateway/gw-1",patch="a"}', values: '1x40'}
      - {series: 'statnet_patch_receiving{node="gateway/gw-1",patch="a"}', values: '1x2 0x1 1x2 0x1 1x2 0x1 1x2 0x1 1x2 0x1 1x2 0x1 1x2 0x1 1x2 0x1'}
      - {series: 'statnet_patch_off_skin{node="gateway/gw-1",patch="a"}', values: '1x2 0x1 1x2 0x1 1x2 0x1 1x2 0x1 1x2 0x1 1x2 0x1 1x2 0x1 1x2 0x1'}
    promql_expr_test:
      - {expr: *patches, eval_time: 35m, exp_samples: [{labels: '{alertname="StatnetPatchOffSkin",patch="a"}', value: 1}]}

  - name: a patch never connects
    interval: 1m
    input_series:
      - {series: 'statnet_patch_receiving{node="gateway/gw-1",patch="a"}', values: '0x30'}
      - {series: 'statnet_patch_up{node="gateway/gw-1",patch="a"}', values: '0x30'}
    promql_expr_test:
      - {expr: *patches, eval_time: 10m, exp_samples: []}
      - {expr: *patches, eval_time: 15m, exp_samples: [{labels: '{alertname="StatnetPatchDisconnected",patch="a"}', value: 1}]}

  - name: alerts outlast two restarts, and end when the patients are discharged or moved
    interval: 1m
    input_series:
      - {series: 'statnet_build_info{node="gateway/gw-1"}', values: '1x8 stale _x2 1x16 stale _x2 1x40'}
      - {series: 'statnet_patch_up{node="gateway/gw-1",patch="a"}', values: '0x8 stale _x2 0x16 stale _x2 0x10 stale'}
      - {series: 'statnet_patch_receiving{node="gateway/gw-1",patch="a"}', values: '0x8 stale _x2 0x16 stale _x2 0x10 stale'}
      - {series: 'statnet_patch_up{node="gateway/gw-1",patch="b"}', values: '1x8 stale _x2 1x16 stale _x2 1x10 stale'}
      - {series: 'statnet_patch_receiving{node="gateway/gw-1",patch="b"}', values: '1x8 stale _x2 1x16 stale _x2 1x10 stale'}
      - {series: 'statnet_patch_off_skin{node="gateway/gw-1",patch="b"}', values: '1x8 stale _x2 1x16 stale _x2 1x10 stale'}
      - {series: 'statnet_patch_battery_percent{node="gateway/gw-1",patch="b"}', values: '5x8 stale _x2 5x16 stale _x2 5x10 stale'}
    promql_expr_test:
      - expr: *patches
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="StatnetPatchDisconnected",patch="a"}', value: 1}
          - {labels: '{alertname="StatnetPatchOffSkin",patch="b"}', value: 1}
          - {labels: '{alertname="StatnetPatchBatteryLow",patch="b"}', value: 1}
      - expr: *patches
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="StatnetPatchDisconnected",patch="a"}', value: 1}
          - {labels: '{alertname="StatnetPatchOffSkin",patch="b"}', value: 1}
          - {labels: '{alertname="StatnetPatchBatteryLow",patch="b"}', value: 1}
      - {expr: *patches, eval_time: 45m, exp_samples: []}

  - name: the backup's disk is unmounted after ten minutes, and a gateway without a deposit key raises no alert
    interval: 1m
    input_series:
      - {series: 'statnet_backup_saved_seconds{node="operator/op-1"}', values: '0 60+60x9 600x40'}
      - {series: 'statnet_deposit_saved_seconds{node="operator/op-1",gateway="gw-1"}', values: '0 60+60x9 600x40'}
      - {series: 'statnet_deposit_saved_seconds{node="operator/op-1",gateway="gw-2"}', values: '0x50'}
    promql_expr_test:
      - {expr: &backup 'sum by (alertname, gateway) (ALERTS{alertstate="firing",alertname=~"Statnet(Backup|Deposits).*"})', eval_time: 30m, exp_samples: []}
      - {expr: *backup, eval_time: 35m, exp_samples: [{labels: '{alertname="StatnetBackupStale"}', value: 1}]}
      - expr: *backup
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="StatnetBackupStale"}', value: 1}
          - {labels: '{alertname="StatnetDepositsStale",gateway="gw-1"}', value: 1}

  - name: gw-1 is at its standby, and gw-2 nowhere; the quota of v2 is filling up
    interval: 5m
    input_series:
      - {series: 'statnet_link_up{node="server/s1",gateway="gw-1"}', values: '0+0x6'}
      - {series: 'statnet_link_up{node="server/s2",gateway="gw-1"}', values: '1+0x6'}
      - {series: 'statnet_link_up{node="gateway/gw-1"}', values: '1+0x6'}
      - {series: 'statnet_link_up{node="server/s2",gateway="gw-2"}', values: '0+0x6'}
      - {series: 'statnet_link_up{node="gateway/gw-2"}', values: '0+0x6'}
      - {series: 'statnet_blob_quota_used_ratio{node="verifier/v1"}', values: '0.8+0x6'}
      - {series: 'statnet_blob_quota_used_ratio{node="verifier/v2"}', values: '0.81+0x6'}
    promql_expr_test:
      - expr: 'count by (alertname, node) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="StatnetGatewayDetached",node="server/s2"}', value: 1}
          - {labels: '{alertname="StatnetGatewayDetached",node="gateway/gw-2"}', value: 1}
          - {labels: '{alertname="StatnetBlobQuotaLow",node="verifier/v2"}', value: 1}
