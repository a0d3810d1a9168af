package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.service.ServiceLink;
import java.io.InputStream;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A {@link RequestService} without state. The text of a request determines how the request is handled. */
class ScriptedService implements StateMachine<String, String>, RequestService<String, String> {

    /** Encodes text. It fails to encode "unencodable" and to decode "undecodable". */
    static final Codec<String> CODEC = new Codec<>() {
        @Override
        public Bytes encode(String text) {
            return Bytes.utf8(unless("unencodable", text));
        }

        @Override
        public String decode(Bytes bytes) {
            return unless("undecodable", bytes.toUtf8());
        }
    };

    /** The responders of the "hold" requests, to which only the test responds. */
    final Queue<Responder<String>> held = new ConcurrentLinkedQueue<>();

    final AtomicInteger served = new AtomicInteger();
    private final int node;
    private volatile @Nullable ServiceLink<String, String> link;

    ScriptedService(int node) {
        this.node = node;
    }

    private static String unless(String refused, String text) {
        if (text.equals(refused)) {
            throw new IllegalArgumentException("the text is " + text);
        }
        return text;
    }

    ServiceLink<String, String> link() {
        return requireNonNull(link);
    }

    @Override
    public void attach(ServiceLink<String, String> to) {
        link = to;
    }

    @Override
    public boolean serve(String request, Responder<String> responder) {
        served.incrementAndGet();
        switch (request) {
            case "leader" -> {
                if (link().isLeader()) {
                    responder.respond("node " + node);
                } else {
                    responder.redirect();
                }
            }
            case "hold" -> held.add(responder);
            case "permission" -> responder.respond(String.valueOf(responder.writeRefusal()));
            case "huge" -> responder.respond("x".repeat(16 << 20));
            case "bad response" -> responder.respond("unencodable");
            case "throw" -> throw new IllegalStateException("the service is broken");
            case "decline" -> {
                return false;
            }
            default -> responder.respond(request);
        }
        return true;
    }

    @Override
    public String apply(Context at, String command) {
        return command;
    }

    @Override
    public String query(String query) {
        return "query " + query;
    }

    @Override
    public Snapshot snapshot() {
        return out -> {};
    }

    @Override
    public void restore(InputStream in) {}
}
