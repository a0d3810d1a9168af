package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.InstanceId;

final class Handshakes {
    private Handshakes() {}

    /** {@return the handshake logic of a node in a cluster whose members never change} */
    static Handshake of(NodeIdentity identity) {
        int[] members = identity.bootstrapConfig().members().stream()
                .mapToInt(BootstrapConfig.InitialMember::node)
                .toArray();
        return new Handshake(identity, Register.founded(Configuration.majority(members)), () -> InstanceId.UNKNOWN);
    }
}
