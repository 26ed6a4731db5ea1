version: 2
scenario: raft-long-silence
about: |
  A member is silent for so long that TCP backs off, with etcd's default timeouts. Meanwhile a client writes once, and a
  lease expires. Afterwards clients only read, so nothing but the cluster's own timers repairs the connections.
rounds: {cases: 4, from: 2}
vary:
  length: [30s, 60s, 130s]
  cause:
    partition: {member: n3}
    leader-partition: {member: n1}
    power-off: {member: n1}
    pause: {member: n3}
members: [n1, n2, n3]
leader: n1
machines: {tcp-backoff: true}
boot: quick
load: {mix: {get: 1}, keys: 1, rate: 1/s open, endpoints: ["${member}"], timeout: 1s}
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: 3}}, {Put: {key: a, lease: 7}}]}
  - {if: cause == partition or cause == leader-partition, after: 1s, partition: {isolate: "${member}"}, keep: clients,
     for: "${length}", as: silence}
  - {if: cause == power-off, after: 1s, power-off: "${member}", for: "${length}", as: silence}
  - {if: cause == pause, after: 1s, pause: "${member}", for: "${length}", as: silence}
  - {after: 10s, ctl: put b 1, via: n2}
  # The next retransmission can be as far away as the silence has lasted.
  - {after: "silence.end + ${length}", ctl: get a, via: "${member}"}
reaches:
  - {if: member == n1, after: silence, before: silence.end, when: election(n2) or election(n3)}
  - {after: silence.end, when: 'write(${member})'}
avoid: known-bugs
