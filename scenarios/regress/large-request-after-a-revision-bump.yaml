version: 2
scenario: large-request-after-a-revision-bump
about: |
  The response checker collapses the revisions that a restore has skipped. This transaction is too large only with
  the revisions that it really has, and the member rightly refuses it.
members: [n1]
flags: {max-request-bytes: 1024}
timeline:
  - {at: 0s, ctl: snapshot save b.db, host: n1, via: n1, expect: ok}
  - {at: 1s, crash: n1}
  - ctl: >-
      snapshot restore b.db --name=n1 --data-dir=restored --bump-revision=1000000000000000 --mark-compacted
      --initial-advertise-peer-urls=${n1.peer} --initial-cluster=n1=${n1.peer}
    host: n1
    expect: ok
  - {at: 2s, start: {member: n1, data: restored}, expect: {lost: 0}}
  - at: 3s
    calls: {Txn: {success: [{request_put: {key: a, value: {text: x, bytes: 810}}}], compare: [
      {key: a, target: MOD, mod_revision: 1000000000000009}, {key: a, target: MOD, mod_revision: 1000000000000009},
      {key: a, target: MOD, mod_revision: 1000000000000009}, {key: a, target: MOD, mod_revision: 1000000000000009},
      {key: a, target: MOD, mod_revision: 1000000000000009}, {key: a, target: MOD, mod_revision: 1000000000000009},
      {key: a, target: MOD, mod_revision: 1000000000000009}, {key: a, target: MOD, mod_revision: 1000000000000009},
      {key: a, target: MOD, mod_revision: 1000000000000009}, {key: a, target: MOD, mod_revision: 1000000000000009},
      {key: a, target: MOD, mod_revision: 1000000000000009}, {key: a, target: MOD, mod_revision: 1000000000000009},
      {key: a, target: MOD, mod_revision: 1000000000000009}, {key: a, target: MOD, mod_revision: 1000000000000009},
    ]}}
    expect: {error: request is too large}
until: 4s
