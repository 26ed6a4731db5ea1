# 7:28: `${x}` names nothing: write ${MEMBER.id}, ${MEMBER.peer} or ${MEMBER.client}
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, ctl: "put a ${x}"}
