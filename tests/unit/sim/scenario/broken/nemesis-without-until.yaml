# 5:10: `nemesis` needs `until`, the time at which the timeline ends
version: 2
scenario: t
members: [n1, n2, n3]
nemesis: {crash: {mean-every: 5s}}
timeline: [{at: 1s, ctl: put a 1}]
