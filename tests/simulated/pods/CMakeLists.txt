# Members that the user's command starts, on the etcd in PATH.
if(QUORATE_NATIVE)
    quorate_python_tests(kubelet.py integration SLOW Examples EXTENDED Patience)
    quorate_python_tests(rendering.py integration)
    quorate_python_tests(start_scripts.py integration QUICK Refusals SLOW Examples)
    quorate_python_tests(verdicts.py integration EXTENDED Additions Causes Pages)
    quorate_python_tests(containers.py integration SLOW Updates)
    quorate_python_tests(network.py integration SLOW Certificates Endpoints Upgrades)
endif()
