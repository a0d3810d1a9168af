package peerbench.etcd;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.PutResponse;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLException;
import peerbench.Client;
import peerbench.Env;

/**
 * One client of a fleet. It has its own connection to one member, and moves to another member if that connection fails.
 * It uses gRPC directly, because each jetcd client needs several threads and about ten descriptors. Thread-safe.
 *
 * <p>A follower forwards a put to the leader. If that leader is dead, etcd reports the loss only after 7 s, so this
 * client repeats the put sooner. A put may therefore be applied twice.
 */
final class RetryingClient implements Client {
    // These two times are the defaults of a PaxosClient.
    private static final long DEADLINE_MILLIS = 10_000;
    private static final long ATTEMPT_MILLIS = 1_000;

    private static final Executor AFTER_BACKOFF = CompletableFuture.delayedExecutor(50, MILLISECONDS, Runnable::run);

    private final ManagedChannel channel;
    private final ByteString key;

    RetryingClient(Env env, int index) throws SSLException {
        List<String> endpoints = Arrays.asList(env.servers());
        Collections.rotate(endpoints, index); // This spreads the clients evenly over the members.
        NettyChannelBuilder builder = NettyChannelBuilder.forTarget("ip:///" + String.join(",", endpoints))
                .defaultLoadBalancingPolicy("pick_first")
                .directExecutor();
        // gRPC expects one name in the certificates of all members.
        channel = env.hasTls()
                ? builder.sslContext(Endpoints.grpcContext(env))
                        .overrideAuthority(env.host(0))
                        .build()
                : builder.usePlaintext().build();
        key = ByteString.copyFromUtf8("c" + index);
    }

    @Override
    public void write(byte[] command, Done done) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFrom(command))
                .build();
        attempt(put, Deadline.after(DEADLINE_MILLIS, MILLISECONDS), done);
    }

    private void attempt(PutRequest put, Deadline deadline, Done done) {
        // Later attempts wait longer, so that the retries do not overload a cluster that is merely slow.
        long attemptMillis = Math.max(ATTEMPT_MILLIS, DEADLINE_MILLIS - deadline.timeRemaining(MILLISECONDS));
        KVGrpc.newStub(channel)
                .withWaitForReady()
                .withDeadline(deadline.minimum(Deadline.after(attemptMillis, MILLISECONDS)))
                .put(put, new StreamObserver<>() {
                    @Override
                    public void onNext(PutResponse response) {}

                    @Override
                    public void onCompleted() {
                        done.done(null);
                    }

                    @Override
                    public void onError(Throwable error) {
                        if (deadline.isExpired()) {
                            done.done(error);
                        } else {
                            AFTER_BACKOFF.execute(() -> attempt(put, deadline, done));
                        }
                    }
                });
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
