version: 2
scenario: etcd-watch-canceled-again
on: sim:etcd
about: |
  A client asks for 600 watches from a compacted revision. While 512 or more watches are behind, the member does not
  remove those that it has canceled, and cancels them again every 100 ms (pull request 22295).
members: [n1]
boot: quick
timeline:
  - {at: 0s, calls: {Put: {key: a}, times: 5}}
  - {compact: newest}
  - {calls: [{Watch: {create_request: {key: a, start_revision: 2}}, times: 600}, 1s]}
