package peerbench.etcd;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;
import peerbench.Certificates;
import peerbench.Env;

/** The ways to reach etcd, with or without TLS. */
final class Endpoints {
    /** The measurement of a start polls etcd, and must not read the key stores each time. */
    private static final Map<Certificates, SSLSocketFactory> SOCKETS = new ConcurrentHashMap<>();

    private Endpoints() {}

    static String url(String address, Env env) {
        return (env.hasTls() ? "https://" : "http://") + address;
    }

    static List<String> serverFlags(int id, Env env) {
        Certificates own = Certificates.ofReplica(id, env);
        return Stream.of("--", "--peer-")
                .filter(_ -> env.hasTls())
                .flatMap(kind -> Stream.of(
                        kind + "cert-file=" + own.certificate(),
                        kind + "key-file=" + own.key(),
                        kind + "trusted-ca-file=" + own.authority(),
                        kind + "client-cert-auth"))
                .toList();
    }

    static SslContext grpcContext(Env env) throws SSLException {
        Certificates own = Certificates.ofClient(env);
        return GrpcSslContexts.forClient()
                .keyManager(own.certificate(), own.key())
                .trustManager(own.authority())
                .build();
    }

    static Client jetcd(Env env, String... urls) throws SSLException {
        ClientBuilder builder = Client.builder().endpoints(urls);
        return (env.hasTls() ? builder.sslContext(grpcContext(env)) : builder).build();
    }

    static HttpURLConnection http(int id, String path, Env env) throws IOException {
        HttpURLConnection request = (HttpURLConnection)
                URI.create(url(env.address(id, 0), env) + path).toURL().openConnection();
        if (request instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(SOCKETS.computeIfAbsent(Certificates.ofClient(env), Endpoints::sockets));
        }
        return request;
    }

    private static SSLSocketFactory sockets(Certificates own) {
        try {
            return own.context().getSocketFactory();
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("the client's certificate is unusable", e);
        }
    }
}
