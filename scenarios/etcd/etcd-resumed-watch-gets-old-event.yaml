version: 2
scenario: etcd-resumed-watch-gets-old-event
on: sim:etcd
about: |
  A watch of clientv3 without a start revision loses its connection before its first event. The client resumes at the
  revision at which the watch was created, instead of the next one, and delivers the write of that revision.
members: [n1]
apps:
  watcher: {tool: etcdctl, instances: 4, running: 0, commands: watch}
timeline:
  - {at: 0s, calls: {Put: {key: load-0/1, value: old}}}
  - {at: 100ms, start: watcher}
  - {at: 300ms, crash: n1, for: 1ms}
until: 3s
