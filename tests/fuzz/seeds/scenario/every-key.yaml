version: 2
scenario: every-key
about: text
members: {n1: {peer: 10.1.1.1:2380, client: "http://10.1.1.1:2379", flags: {log-level: debug}}, n2: , n3: }
flags: {pre-vote: "true"}
leader: n1
boot: warm
probe: {put: 500ms}
settle: 10s
timeline:
  - {at: 1s, ctl: ["member", "add", "n4", "--peer-urls=${n4.peer}"], via: [n1, leader], host: desk, stdin: "x", as: a}
  - {after: a + 2s, partition: [[leader], others], keep: clients, for: 1s..2s, as: cut}
  - {after: cut.end - 10ms, partition: n1 -> n2, as: one}
  - {after: 10ms, partition: {isolate: [n1, n2]}, as: two}
  - {heal: two}
  - {heal: }
  - {when: "not (role(n2) == leader or term(n1) > 3 + 4) and stable(2s) and running(all)", within: 5s, stop: majority}
  - {crash: n2}
  - {power-off: n3}
  - {pause: n1, for: 1s}
  - {start: {member: n3, dir: empty, flags: {initial-cluster-state: existing}}, expect: {exit: "!= 0", within: 1s}}
  - {ctl: 'put "a b" ''c d'' e\ f ${n4.id} ${n4.client}', expect: {error: [a, b], exit: 1, took: 1s..2s, outcome: refused}}
  - {ctl: get x, expect: {stdout: "", contains: x}}
until: 1m
expect:
  - {during: a .. cut.end + 1s, writes: may, member-changes: must}
  - {during: cut, linearizable-reads: cannot}
  - {at: end, leader: none, voters: ">= 3", quorum: 2, roles: {n1: follower}, ops-ok: "> 0", oracle-may: "<= 15%"}
