version: 2
scenario: expired-certificate
on: sim:etcd
about: >
  What happens when the certificate of a member expires, or is rejected? Run it with `--on sim:etcd` or `--on etcd`.
answer: >
  At first nothing between the members, because an open connection is not checked again. The member is cut off when it
  next connects, here after a restart; the other two go on. It reads its certificate at each handshake, so it returns
  without a further restart once the file is replaced. If all certificates expire together, two restarts cost the
  quorum. So renew them before you restart anything (with kubeadm: `kubeadm certs renew`). New client connections fail
  as soon as a server or client certificate expires. A certificate that lacks the member's address, or the use as both
  server and client, cuts the member off in the same way. `openssl x509 -noout -dates -ext
  subjectAltName,extendedKeyUsage -in FILE` shows all three.
members: 3
leader: n1
tls: where-possible
flags: {pre-vote: true}
load: {name: app, endpoints: [n1, n2], mix: {put: 1}, rate: 5/s open, timeout: 1s}
timeline:
  - {at: 1s, expire-certificate: n3}
  - {at: 3s, crash: n3, for: 500ms}
  - {at: 5s, ctl: get color --command-timeout=1s, via: n3, expect: {exit: "!= 0"}}
  - {at: 8s, renew-certificate: n3}
  - {when: joined(n3), within: 20s}
expect:
  - {at: end, served: 100%}
