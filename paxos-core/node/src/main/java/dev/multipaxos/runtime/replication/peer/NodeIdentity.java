package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.stored.RestartPoint;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a node during one run.
 *
 * @param cluster the cluster id, derived from the bootstrap record
 * @param bootstrapRecord the encoded bootstrap configuration
 * @param storageId the id of the node's storage
 * @param bootCount how many times the storage was opened
 * @param incarnationId a number unique to this run
 * @param levels the feature levels that the node supports
 * @param contact the node's address and attributes; the address is empty if the address in the bootstrap record applies
 * @param restartPoint lets peers detect a stale copy of the storage; null if peers must rely on the boot count alone
 */
public record NodeIdentity(
        int node,
        long cluster,
        BootstrapConfig bootstrapConfig,
        Bytes bootstrapRecord,
        long storageId,
        long bootCount,
        long incarnationId,
        FeatureLevels levels,
        Contact contact,
        @Nullable RestartPoint restartPoint) {

    public static NodeIdentity of(
            int node,
            BootstrapConfig bootstrapConfig,
            Bytes bootstrapRecord,
            long storageId,
            long bootCount,
            long incarnationId) {
        return new NodeIdentity(
                node,
                BootstrapConfigCodec.clusterId(bootstrapRecord),
                bootstrapConfig,
                bootstrapRecord,
                storageId,
                bootCount,
                incarnationId,
                new FeatureLevels(FeatureLevels.KNOWN, 0, 0, 0),
                new Contact(node, "", bootCount),
                null);
    }

    /** {@return a copy with the given address and attributes} */
    public NodeIdentity at(String where, int priority, Contact.Kind kind, String zone) {
        Contact updated = new Contact(node, where, bootCount, priority, kind, zone);
        return new NodeIdentity(
                node,
                cluster,
                bootstrapConfig,
                bootstrapRecord,
                storageId,
                bootCount,
                incarnationId,
                levels,
                updated,
                restartPoint);
    }

    /** {@return a copy with the given feature levels} */
    public NodeIdentity reading(FeatureLevels more) {
        return new NodeIdentity(
                node,
                cluster,
                bootstrapConfig,
                bootstrapRecord,
                storageId,
                bootCount,
                incarnationId,
                more,
                contact,
                restartPoint);
    }

    /** {@return a copy with the given restart point} */
    public NodeIdentity restartedAt(RestartPoint point) {
        return new NodeIdentity(
                node,
                cluster,
                bootstrapConfig,
                bootstrapRecord,
                storageId,
                bootCount,
                incarnationId,
                levels,
                contact,
                point);
    }

    public int group() {
        return bootstrapConfig.group();
    }

    /**
     * {@return the first request id of this run} It exceeds all ids of earlier runs, so a late response to an earlier
     * run cannot be mistaken for the response to a new request.
     */
    public long firstNumber() {
        return bootCount << 40;
    }

    /** {@return whether a node is an initial member} */
    public boolean isInitialMember(int id) {
        for (BootstrapConfig.InitialMember member : bootstrapConfig.members()) {
            if (member.node() == id) {
                return true;
            }
        }
        return false;
    }

    /** {@return the ids of the initial members except this node, ascending} */
    List<Integer> otherInitialMembers() {
        List<Integer> others = new ArrayList<>();
        for (BootstrapConfig.InitialMember member : bootstrapConfig.members()) {
            if (member.node() != node()) {
                others.add(member.node());
            }
        }
        return List.copyOf(others);
    }

    /** {@return how the operator replaces a member of this group} */
    public ReplacementAdvice advice() {
        return ReplacementAdvice.of(group(), contact.address());
    }

    public Envelope envelope(int to, long position) {
        return new Envelope(cluster, group(), node, to, storageId, bootCount, position);
    }

    Hello.Member hello(int to, long position, long firstChange, long instanceId) {
        return new Hello.Member(
                Hello.PROTOCOL_VERSION,
                cluster,
                group(),
                node,
                to,
                storageId,
                bootCount,
                position,
                bootstrapRecord,
                incarnationId,
                levels,
                contact.address(),
                contact.priority(),
                contact.kind(),
                firstChange,
                contact.zone(),
                instanceId,
                restartPoint);
    }

    /** {@return the maximum command size when all members support the given levels} */
    public int valueBytes(FeatureLevels common) {
        return Math.max(bootstrapConfig.valueBytesMax(), common.valueBytes());
    }

    /** {@return the maximum frame size when all members support the given levels} */
    public int frameBytes(FeatureLevels common) {
        return Math.max(bootstrapConfig.frameBytesMax(), common.frameBytes());
    }
}
