package dev.multipaxos.runtime.node;

import dev.multipaxos.StopSafety;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import dev.multipaxos.runtime.cluster.startup.PortCheck;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.Delays;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Asks other members for their status, using the same request that operators use. Thread-safe. */
final class StatusSurvey<T> {
    private static final OneLineLog LOG = OneLineLog.of(StatusSurvey.class);

    private final Transport transport;
    private final Bytes hello;
    private final Function<String, T> parse;
    private final Set<Integer> unasked = ConcurrentHashMap.newKeySet(); // because the transport lacks the method

    /**
     * Creates the survey. The handshake in {@code hello} identifies the cluster, so a node of another cluster refuses
     * the request. This matters if such a node has taken over a member's address.
     */
    StatusSurvey(Transport transport, Bytes hello, Function<String, T> parse) {
        this.parse = parse;
        this.transport = transport;
        this.hello = hello;
    }

    /** {@return the statuses of the members that respond in time; the future does not fail} */
    CompletableFuture<List<T>> collect(Map<Integer, String> addresses, long timeoutNanos) {
        List<CompletableFuture<Optional<T>>> responses = addresses.entrySet().stream()
                .map(member -> Delays.completeOnTimeout(
                        request(member.getKey(), member.getValue()),
                        Optional.empty(),
                        timeoutNanos,
                        TimeUnit.NANOSECONDS))
                .toList();
        return CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> responses.stream()
                        .flatMap(response -> response.join().stream())
                        .toList());
    }

    /** {@return the result, in which a member that could not be asked is not said to be unresponsive} */
    StopSafety explain(StopSafety safety) {
        Map<Integer, String> unavailable = new TreeMap<>(safety.unavailable());
        for (int member : unasked) {
            unavailable.replace(member, "its status is unknown, because this member's transport lacks Transport.ask");
        }
        return new StopSafety(safety.members(), unavailable, safety.unsafe());
    }

    private CompletableFuture<Optional<T>> request(int member, String address) {
        Response response = new Response(member);
        try {
            transport.ask(address, hello, ClientCodec.head(new AdminRequest(Task.STATUS, 0, 0)), response);
        } catch (RuntimeException e) { // the transport was closed meanwhile
            response.failed(e.toString());
        }
        return response.status;
    }

    private final class Response implements Transport.Answer {
        private final int member;
        private final CompletableFuture<Optional<T>> status = new CompletableFuture<>();

        Response(int member) {
            this.member = member;
        }

        @Override
        public void answered(Bytes frame) {
            try {
                if (ClientCodec.decode(frame) instanceof AdminResponse done
                        && done.status() == ClientMessage.Status.OK) {
                    String text = done.body().toUtf8();
                    status.complete(
                            StatusText.read(text).node() == member ? Optional.of(parse.apply(text)) : Optional.empty());
                } else {
                    failed("it refused the request");
                }
            } catch (WireException | RuntimeException e) {
                failed(e.toString());
            }
        }

        @Override
        public void failed(String why) {
            LOG.debug("member {} did not report its status: {}", member, why);
            if (PortCheck.isInDefaultAsk()) {
                unasked.add(member);
            }
            status.complete(Optional.empty());
        }
    }
}
