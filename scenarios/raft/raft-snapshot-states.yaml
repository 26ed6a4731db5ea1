version: 2
scenario: raft-snapshot-states
about: |
  Each kind of state is set or unset, and reaches a follower or a new member only in the leader's snapshot. That member
  then leads without a restart, so it uses what it has built in memory from the snapshot.
rounds: {cases: 10}
vary:
  receiver:
    follower: {member: n3}
    new: {member: n5}
  state:
    data:
      before: &data
        [{LeaseGrant: {ID: 1, TTL: 60}}, {LeaseGrant: {ID: 2, TTL: 60}}, {Put: {key: a, lease: 1}},
         {Put: {key: b, lease: 2}}, {Put: {key: c}}, {Put: {key: d, value: {bytes: 9000}}}]
      change:
        [{LeaseRevoke: {ID: 2}}, {LeaseGrant: {ID: 3, TTL: 60}}, {LeaseGrant: {ID: 4, TTL: 3}},
         {Put: {key: a, lease: 3}}, {Put: {key: e, lease: 4}}, {DeleteRange: {key: c}}, {Put: {key: g, lease: 3}},
         {Put: {key: g}}, {Compact: {revision: 5}}]
      use: &use-data
        [{Range: {key: a, range_end: z}}, {Range: {key: a, revision: 3}}, {Range: {key: a, revision: 5}},
         {Watch: {create_request: {key: a, range_end: z, start_revision: 2}}},
         {Watch: {create_request: {key: a, range_end: z, start_revision: 6, prev_kv: true}}},
         {LeaseLeases: {}}, {LeaseTimeToLive: {ID: 1, keys: true}}, {LeaseTimeToLive: {ID: 3, keys: true}},
         {LeaseKeepAlive: {ID: 2}}, {LeaseKeepAlive: {ID: 3}}, {Put: {key: f, lease: 2}},
         {Put: {key: d, prev_kv: true}}, {Compact: {revision: 4}}, {LeaseRevoke: {ID: 1}}, {Range: {key: a}},
         {LeaseRevoke: {ID: 3}}, 5s, {Range: {key: a, range_end: z}}]
    no-data:
      before: *data
      change:
        [{LeaseRevoke: {ID: 1}}, {LeaseRevoke: {ID: 2}}, {DeleteRange: {key: a, range_end: z}},
         {Compact: {revision: 8, physical: true}}]
      use: *use-data
    alarm:
      before: *data
      change: &alarm {Alarm: {action: ACTIVATE, memberID: 1, alarm: NOSPACE}}
      use: &use-alarm
        [{Alarm: {action: GET}}, {Put: {key: a}}, {LeaseGrant: {ID: 5, TTL: 60}},
         &no-alarm {Alarm: {action: DEACTIVATE, memberID: 1, alarm: NOSPACE}}, {Put: {key: b}}]
    no-alarm: {before: *alarm, change: *no-alarm, use: *use-alarm}
    users:
      before: *data
      change: &users
        [{UserAdd: {name: root, password: pw}}, {UserGrantRole: {user: root, role: root}},
         {UserAdd: {name: ann, password: pw}}, {UserAdd: {name: bob, password: pw}}, {RoleAdd: {name: writer}},
         {RoleGrantPermission: {name: writer, perm: {permType: READWRITE, key: a}}},
         {UserGrantRole: {user: ann, role: writer}}, {UserGrantRole: {user: bob, role: writer}}, {AuthEnable: {}}]
      use: &use-users
        [{Put: {key: a}}, {Put: {key: a}, user: "ann:pw"}, {Put: {key: a}, user: "ann:new"},
         {Put: {key: b}, user: "ann:pw"}, {Put: {key: b}, user: "ann:new"}, {Range: {key: a}, user: "bob:pw"},
         {UserList: {}, user: "root:pw"}, {RoleGet: {role: writer}, user: "root:pw"},
         {RoleAdd: {name: late}, user: "root:pw"}]
    permissions:
      before: *users
      change:
        [{UserChangePassword: {name: ann, password: new}, user: "root:pw"}, {UserDelete: {name: bob}, user: "root:pw"},
         {RoleRevokePermission: {role: writer, key: a}, user: "root:pw"},
         {RoleGrantPermission: {name: writer, perm: {permType: WRITE, key: b}}, user: "root:pw"}]
      use: *use-users
    no-users: {before: *users, change: {AuthDisable: {}, user: "root:pw"}, use: *use-users}
    members: {before: *data, change: &write {Put: {key: a}}, use: &use-members [{MemberList: {}}, *write]}
    no-members: {before: *data, change: *write, use: *use-members}
    future-watch: {before: *data, change: *write, use: {Put: {key: a}, times: 3}}
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 8, experimental-snapshot-catchup-entries: 2,
        strict-reconfig-check: false, bcrypt-cost: 4}
optional-flags: [snapshot-catchup-entries]
timeline:
  - {at: 0s, calls: "${before}", via: n1}
  - {if: state == no-members, ctl: "member add n4 --learner --peer-urls=${n4.peer}", via: n1, expect: ok}
  - {if: state == no-members, start: n4}
  - {if: state == no-members, when: joined(n4), within: 20s}
  - {after: 120ms}
  - {if: state == no-members, crash: n4}
  - {after: 1ms, as: ready}
  # A watch of the present or of the future stays open at n3.
  - {if: state == data or state == no-data, after: ready, via: n3,
     calls: [{Watch: {create_request: {key: a, range_end: z}}}, 3s]}
  - {if: state == future-watch, after: ready, via: n3,
     calls: [{Watch: {create_request: {key: a, start_revision: 8}}}, 3s]}
  - {if: receiver == follower, after: ready, link: all <-> n3, messages: all, loss: 100%, as: cut}
  - {after: ready + 20ms, calls: "${change}", via: n1}
  - {if: state == members, ctl: "member add n4 --learner --peer-urls=${n4.peer}", via: n1, expect: ok}
  - {if: state == no-members, ctl: "member remove ${n4.id}", via: n1, expect: ok}
  # Entries that change nothing. etcd before 3.5.13 drops entries only at a restart.
  - {calls: {Alarm: {action: GET}, times: 12, user: "root:pw"}, via: n1}
  - {after: 120ms, crash: [n1, n2], for: 5ms, as: restart}
  - {after: restart.end, when: joined(n1) and joined(n2), within: 20s}
  - {if: receiver == follower, heal: cut}
  - {if: receiver == new, ctl: "member add n5 --peer-urls=${n5.peer} --user=root:pw", expect: ok}
  - {if: receiver == new, start: n5}
  - {after: 400ms}
  - {when: "joined(${member})", within: 20s, transfer: "${member}"}
  - {after: 50ms, calls: "${use}", via: "${member}", as: use, optional: true}    # some calls are to be refused
  # The new leader has to accept the added member, and to refuse the removed one.
  - {if: state == members and receiver == follower, start: n4}
  - {if: state == no-members, start: n4}
  - {if: state == members or state == no-members, after: 1s, ctl: "member promote ${n4.id}", via: "${member}",
     optional: true}
  - {if: state == members or state == no-members, crash: n1}
  - {if: state == members or state == no-members, after: 400ms, ctl: put b 1, via: "${member}"}
reaches:
  - {at: use, when: 'printed(${member}, "applied snapshot") and leader == ${member}', optional: if-hidden}
avoid: known-bugs
