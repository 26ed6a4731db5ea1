quorate_module(pods DEPS timeline manifest LIBS certificates grpc target tls)
