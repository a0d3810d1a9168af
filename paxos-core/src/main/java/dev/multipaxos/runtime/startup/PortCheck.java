package dev.multipaxos.runtime.startup;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.peer.LoopbackSpellings;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.OneLineLog;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the optional methods that a member's storage and transport lack, among those that every member needs after a
 * failure. It recognizes a default of the storage by its result, and that of {@code ask} by reflection (decision 107).
 * Used for one start, by the thread that starts the member.
 */
public final class PortCheck {
    /** The description of a storage that does not keep what it is given by {@link DurableStorage#require}. */
    public static final String NO_REQUIRE = "the storage lacks DurableStorage.require or required, so a restart forgets"
            + " if the cluster has refused it as an old or diverged copy";

    private final List<String> gaps = new ArrayList<>();

    /** Checks the methods that may be called only before the storage is opened. */
    public void beforeOpen(DurableStorage storage) {
        try {
            if (storage.foundingRecord() == null) {
                gaps.add("the storage lacks DurableStorage.foundingRecord, so it cannot be used to replace a member,"
                        + " restore a backup or recover the cluster");
            } else if (storage.node() < 0) {
                gaps.add("the storage lacks DurableStorage.node, so it cannot be used to recover the cluster, or to"
                        + " restart a member that was not given its id");
            }
        } catch (StorageException | RuntimeException e) {
            // Neither default throws. If the storage is at fault, opening it reports that.
            OneLineLog.of(PortCheck.class).debug("{} did not report its owner", storage, e);
        }
    }

    /**
     * Checks the other methods, once the journal is replayed and the transport is started.
     *
     * @return a description of each missing method and its consequence
     */
    public List<String> finish(DurableStorage storage, Transport transport) {
        if (storage.space().reason().endsWith("DurableStorage.space")) {
            gaps.add("the storage lacks DurableStorage.space, so a full disk stops the member without a warning");
        }
        if (lacksAsk(transport)) {
            gaps.add("the transport lacks Transport.ask, so it cannot be used to replace a member or to check whether"
                    + " a member is safe to stop");
        }
        return gaps;
    }

    /** {@return whether the transport inherits the default, also behind wrappers that are known to forward it} */
    private static boolean lacksAsk(Transport transport) {
        try {
            Class<?> owner = transport
                    .getClass()
                    .getMethod("ask", String.class, Bytes.class, Bytes.class, Transport.Answer.class)
                    .getDeclaringClass();
            if (owner != ForwardingTransport.class && owner != LoopbackSpellings.class) {
                return owner == Transport.class;
            }
            Field delegate = ForwardingTransport.class.getDeclaredField("delegate");
            delegate.setAccessible(true); // An accessor would be a public name.
            return lacksAsk((Transport) delegate.get(transport));
        } catch (ReflectiveOperationException | LinkageError e) {
            // A method of the transport may name a class that is not on the class path.
            OneLineLog.of(PortCheck.class).debug("cannot inspect {}", transport, e);
            return false;
        }
    }

    /** {@return whether a request has failed because the transport does not override {@link Transport#ask}} */
    public static boolean isAskMissing(String failure) {
        return failure.endsWith("it must override Transport.ask");
    }
}
