package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachineWrapper;
import dev.multipaxos.Timing;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;

/** A lone member whose state machine is inside wrappers and proxies. It runs with the library of its class loader. */
public final class LayeredMember {

    /** Returns the sessions of all commands so far. Its snapshots are empty, so only a replay restores them. */
    public static class Senders implements StateMachine<String, String> {
        private String all = "";

        @SuppressWarnings("deprecation")
        long sender(Context at) {
            return at.session();
        }

        @Override
        public String apply(Context at, String command) {
            all += command + sender(at) + ";";
            return all;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    /** Adds an empty callback. */
    public static class WithCallback extends Senders {
        @Override
        public void sessionEnded(Context at, long session) {}
    }

    /** Also renames the call. */
    public static class Renamed extends WithCallback {
        @Override
        long sender(Context at) {
            return at.sessionId();
        }
    }

    /** Forwards all calls. */
    public static class Wrapper implements StateMachine<String, String>, StateMachineWrapper {
        private final StateMachine<String, String> inner;

        Wrapper(StateMachine<String, String> inner) {
            this.inner = inner;
        }

        @Override
        public StateMachine<?, ?> wrapped() {
            return inner;
        }

        @Override
        public String apply(Context at, String command) {
            return inner.apply(at, command);
        }

        @Override
        public void sessionEnded(Context at, long session) {
            inner.sessionEnded(at, session);
        }

        @Override
        public Snapshot snapshot() {
            return inner.snapshot();
        }

        @Override
        public void restore(InputStream in) {}
    }

    /** A wrapper with a timer of its own, which fires once. */
    private static final class TimerWrapper extends Wrapper {
        private @Nullable Instant due = Instant.EPOCH;

        TimerWrapper(StateMachine<String, String> inner) {
            super(inner);
        }

        @Override
        public @Nullable Instant nextTimer() {
            return due;
        }

        @Override
        public void onTimer(Context at) {
            due = null;
            apply(at, "timer ");
        }
    }

    private LayeredMember() {}

    /**
     * Starts a node or a host, proposes one command, and stops it.
     *
     * @param address the address to listen on. The stored address is always the same, and a lone member never uses it
     * @param layers the layers of the state machine, outermost first, such as {@code jdk/wrapper/plain}
     * @return the state after the command
     */
    public static String run(Path directory, String address, boolean isHost, String layers) {
        Membership alone = Membership.of("1=127.0.0.1:11001");
        FileStorage storage = FileStorage.at(directory).withSegmentBytes(1 << 20);
        Timing patient = Timing.defaults().withCallDeadline(Duration.ofMinutes(2));
        if (!isHost) {
            try (var node = PaxosNode.builder(machine(layers), Codec.utf8(), Codec.utf8())
                    .member(1, alone)
                    .bind(address)
                    .storage(storage)
                    .timing(patient)
                    .transport(NettyTransport.tcp())
                    .start()) {
                return node.propose("").join();
            }
        }
        var type = GroupType.of("senders", name -> machine(layers), Codec.utf8(), Codec.utf8());
        try (PaxosHost host = PaxosHost.builder()
                .types(type)
                .member(1, alone)
                .bind(address)
                .storage(storage)
                .timing(patient)
                .transport(NettyTransport.tcp())
                .start()) {
            return host.create(type, "only").join().propose("").join();
        }
    }

    private static StateMachine<String, String> machine(String layers) {
        String[] parts = layers.split("/", 2);
        return switch (parts[0]) {
            case "plain" -> new Senders();
            case "callback" -> new WithCallback();
            case "renamed" -> new Renamed();
            case "wrapper" -> new Wrapper(machine(parts[1]));
            case "timer" -> new TimerWrapper(machine(parts[1]));
            case "subclass" -> proxy(machine(parts[1]), true);
            case "jdk" -> proxy(machine(parts[1]), false);
            default -> throw new IllegalArgumentException(layers);
        };
    }

    @SuppressWarnings("unchecked")
    private static StateMachine<String, String> proxy(StateMachine<String, String> target, boolean isSubclass) {
        ProxyFactory factory = new ProxyFactory(target);
        factory.setProxyTargetClass(isSubclass);
        return (StateMachine<String, String>) factory.getProxy(LayeredMember.class.getClassLoader());
    }
}
