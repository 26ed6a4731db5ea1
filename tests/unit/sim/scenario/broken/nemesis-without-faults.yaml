# 6:10: `nemesis` names no kind of fault: crash, power-off, pause, partition, link, disk, membership, clock, cpu, commands, recovery, failpoints or walk
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
nemesis: {}
