version: 2
scenario: transactions-under-fire
about: |
  Clients replace values by compare-and-swap, a transaction that puts a new value only if the key still
  has the one that the client has seen last. Meanwhile leaders crash and links lose messages. No two
  clients may replace the same value, even if responses are lost.
members: [n1, n2, n3]
load:
  - {clients: 4, mix: {txn: 6, put: 1, get: 2, delete: 1}, keys: {count: 3}, rate: 60/s}
timeline:
  - {at: 5s, link: members <-> members, loss: 5%, delay: 1ms..40ms, duplicate: 5%, reorder: 10%, as: rough}
  - repeat:
      times: 5
      steps:
        - {after: 2s, crash: leader, for: 200ms..2s, as: down}
        - {after: down.end + 1s, transfer: n2}
  - {at: 40s, heal: rough}
until: 50s
