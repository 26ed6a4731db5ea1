version: 2
scenario: signed-login-beside-auth-disable
about: |
  While a member checks the passwords of logins, authentication is disabled and the user is then
  deleted. A login either succeeds or hears that authentication is not enabled. With signed tokens
  the member used to report that the password is wrong, which it was at no time.
members: 1
flags: {auth-token: "jwt,sign-method=ES256,priv-key=jwt.key"}
timeline:
  - at: 1s
    calls:
      - {UserAdd: {name: root, password: secret}}
      - {UserGrantRole: {user: root, role: root}}
      - {UserAdd: {name: ann, password: word}}
      - {AuthEnable: {}}
    expect: ok
  - {at: 2s, calls: [{Authenticate: {name: ann, password: word}, times: 20, at-once: 20}], optional: true}
  - at: 1500ms
    calls:
      - {AuthStatus: {}, user: "root:secret"}
      - 491ms
      - {AuthDisable: {}, user: "root:secret"}
      - {UserDelete: {name: ann}, user: "root:secret"}
    expect: ok
until: 4s
