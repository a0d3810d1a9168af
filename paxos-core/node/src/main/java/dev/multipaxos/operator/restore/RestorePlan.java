package dev.multipaxos.operator.restore;

import dev.multipaxos.Membership;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.util.List;

/** The part of a {@code Restoration} that differs between a cluster of nodes and a cluster of hosts. */
public interface RestorePlan extends Closeable {

    /**
     * Describes the new member whose storage is written. {@code config} is the member's bootstrap configuration, except
     * for the {@linkplain BootstrapConfig.Origin origin}, which identifies the restored data.
     *
     * @param founding the name that the operator has given to the new cluster
     * @param hosts the new ids of the hosts of placed groups
     */
    public record Target(
            int node,
            Membership membership,
            BootstrapConfig config,
            String founding,
            boolean keepsSessions,
            HostMapping hosts) {

        /** Opens an empty storage for this member, and returns its complete bootstrap configuration. */
        BootstrapConfig open(DurableStorage storage, BootstrapConfig.Origin origin) throws IOException {
            BootstrapConfig record = config.withOrigin(origin);
            storage.open(node, BootstrapConfigCodec.encode(record));
            storage.replay((group, kind, slotFrom, slotTo, body) -> {});
            return record;
        }

        /** {@return a hash of the new cluster's name followed by {@code more}} */
        long id(String more) {
            return hash(founding + more);
        }
    }

    /** {@return the old cluster's bootstrap configuration} */
    BootstrapConfig bootstrapConfig();

    long slot();

    long timeMillis();

    String shortfall();

    List<String> warnings();

    Membership oldMembership() throws IOException;

    /** Opens an empty storage, and writes the new member's data. */
    void write(Target target, DurableStorage storage) throws IOException;

    /** {@return a 64-bit hash} An accidental collision is very unlikely. */
    static long hash(String text) {
        long id = 0xcbf29ce484222325L; // This is FNV-1a.
        for (byte each : Bytes.utf8(text).toArray()) {
            id = (id ^ (each & 0xff)) * 0x100000001b3L;
        }
        return id;
    }

    /** {@return the message for a backup that cannot be shown to have all commands up to the requested time} */
    static String completeOnlyUpTo(long completeMillis, long upToMillis) {
        return "known to be complete only up to " + Instant.ofEpochMilli(completeMillis) + ", not up to "
                + Instant.ofEpochMilli(upToMillis);
    }
}
