package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.replication.peer.BootstrapCheck;
import dev.multipaxos.runtime.replication.peer.LoopbackSpellings;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the optional methods that a member's storage and transport lack, among those that every member needs after a
 * failure. It recognizes a default of the storage by its result, and that of {@code ask} by reflection (decision 107).
 */
public final class PortCheck {
    /** The description of a storage that does not keep what it is given by {@link DurableStorage#require}. */
    public static final String NO_REQUIRE = "the storage lacks DurableStorage.require or required, so a restart forgets"
            + " if the cluster has refused it as an old or diverged copy";

    /** The advice that follows {@link dev.multipaxos.NodeStatus#portGaps}, in the health and in the log. */
    public static final String ADVICE = "Implement these methods (docs/guide/contracts.md). A wrapper gets them by"
            + " extending ForwardingStorage or ForwardingTransport";

    private PortCheck() {}

    /** {@return the missing methods among those that may be called only before the storage is opened} */
    public static List<String> beforeOpen(BootstrapCheck bootstrap, DurableStorage storage) {
        try {
            if (!bootstrap.isReported()) {
                return List.of("the storage lacks DurableStorage.foundingRecord, so it cannot be used to replace a"
                        + " member, restore a backup or recover the cluster");
            } else if (storage.node() < 0) {
                return List.of("the storage lacks DurableStorage.node, so it cannot be used to recover the cluster, or"
                        + " to restart a member that was not given its id");
            }
        } catch (StorageException | RuntimeException e) {
            // The default does not throw. If the storage is at fault, opening it reports that.
            OneLineLog.of(PortCheck.class).debug("{} did not report its owner", storage, e);
        }
        return List.of();
    }

    /** {@return the other missing methods} The journal must have been replayed. */
    @SuppressWarnings("ReferenceEquality")
    public static List<String> afterReplay(DurableStorage storage, Transport transport) {
        List<String> gaps = new ArrayList<>();
        try {
            if (field(DiskSpace.class, "UNKNOWN", null) == storage.space()) {
                gaps.add("the storage lacks DurableStorage.space, so a full disk stops the member without a warning");
            }
            if (lacksAsk(transport)) {
                gaps.add("the transport lacks Transport.ask, so it cannot be used to replace a member or to check"
                        + " whether a member is safe to stop");
            }
        } catch (ReflectiveOperationException | LinkageError e) {
            // A method of the transport may name a class that is not on the class path.
            OneLineLog.of(PortCheck.class).debug("cannot inspect {} or {}", storage, transport, e);
        }
        return gaps;
    }

    /** {@return whether the transport inherits the default, also behind wrappers that are known to forward it} */
    private static boolean lacksAsk(Transport transport) throws ReflectiveOperationException {
        Class<?> owner = transport
                .getClass()
                .getMethod("ask", String.class, Bytes.class, Bytes.class, Transport.Answer.class)
                .getDeclaringClass();
        return (owner == ForwardingTransport.class || owner == LoopbackSpellings.class)
                ? lacksAsk((Transport) field(ForwardingTransport.class, "delegate", transport))
                : owner == Transport.class;
    }

    private static Object field(Class<?> type, String name, @Nullable Object of) throws ReflectiveOperationException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true); // An accessor would be a public name.
        return field.get(of);
    }

    /** {@return whether the default of {@link Transport#ask} has called the current {@code Answer.failed}} */
    public static boolean isInDefaultAsk() {
        return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(frames -> frames.filter(frame -> frame.getDeclaringClass() == Transport.class)
                        .anyMatch(frame -> frame.getMethodName().equals("ask")));
    }

    /** {@return the error for an operation that needs optional methods of a storage} */
    public static IOException lacks(DurableStorage storage, String methods, String operation) {
        return new IOException(
                storage + " cannot be used for " + operation + ": it must override DurableStorage." + methods);
    }
}
