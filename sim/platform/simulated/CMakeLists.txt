quorate_module(simulated DEPS platform target debugger LIBS adapter agent child client filesystem host native polling rafthttp tls traffic scenario secrets server)
