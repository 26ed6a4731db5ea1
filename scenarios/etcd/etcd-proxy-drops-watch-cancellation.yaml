version: 2
scenario: etcd-proxy-drops-watch-cancellation
on: sim:etcd
about: |
  etcdctl watches through the gRPC proxy, its token expires, and the member restarts. The proxy resumes its own watch
  with that token, and the member refuses it. The watch of etcdctl stays open, and gets no more events.
members: [n1]
flags: {auth-token: "jwt,sign-method=HS256,priv-key=/etc/hosts,ttl=1s", bcrypt-cost: 4}
# The proxy of etcd 3.4 repeats the refused request at once until the run ends. A slow network makes that cheap.
machines: {latency: 20ms}
apps:
  proxy: {tool: grpc-proxy}
  watcher: {tool: etcdctl, running: 0, user: "root:secret", commands: watch, endpoints: proxy}
timeline:
  - {at: 0s, calls: [{UserAdd: {name: root, password: secret}}, {UserGrantRole: {user: root, role: root}}, {AuthEnable: {}}]}
  - {start: watcher}
  - {at: 2s, crash: n1, for: 10ms}
  - {at: 3500ms, ctl: "put load-0/1 a --user root:secret"}
until: 5s
