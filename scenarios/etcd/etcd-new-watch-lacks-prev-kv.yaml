version: 2
scenario: etcd-new-watch-lacks-prev-kv
on: sim:etcd
about: |
  A member starts a watch, and only then takes a lock to note its option `prev_kv`. The events in between are sent
  without their previous values. The pause is random, because the number of that lock differs between versions.
members: [n1]
timeline:
  - {at: 0s, calls: [{Put: {key: a, value: old}}, {Put: {key: a, value: new}}]}
  - {at: 100ms, calls: [{Watch: {create_request: {key: a, start_revision: 3, prev_kv: true}}, times: 3}, 1s]}
nemesis:
  failpoints: {chance: 100%, in: "v3rpc.(*serverWatchStream).recvLoop", kinds: pause, for: 200ms..300ms}
until: 1500ms
