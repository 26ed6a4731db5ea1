quorate_module(pods DEPS timeline manifest LIBS grpc target tls)
