package dev.multipaxos.runtime.peer;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.Envelope;
import dev.multipaxos.wire.FoundingRecord;
import dev.multipaxos.wire.FoundingRecordCodec;
import dev.multipaxos.wire.Hello;
import dev.multipaxos.wire.Levels;
import dev.multipaxos.wire.RestartPoint;
import org.jspecify.annotations.Nullable;

/**
 * Who a node is, in one life of its storage.
 *
 * @param node its id
 * @param cluster the cluster, derived from the founding record
 * @param founding what the cluster was founded with
 * @param foundingBytes the same, encoded
 * @param storageId its storage
 * @param bootCount how often that was opened
 * @param lifeId another number in every life
 * @param levels what it can read
 * @param contact where others reach it, and what it is; without an address if that is where the founding record says
 * @param restartPoint by which peers judge whether the storage is an old copy; null if they have only the boot count
 */
public record NodeIdentity(
        int node,
        long cluster,
        FoundingRecord founding,
        Bytes foundingBytes,
        long storageId,
        long bootCount,
        long lifeId,
        Levels levels,
        Contact contact,
        @Nullable RestartPoint restartPoint) {

    public static NodeIdentity of(
            int node, FoundingRecord founding, Bytes foundingBytes, long storageId, long bootCount, long lifeId) {
        return new NodeIdentity(
                node,
                FoundingRecordCodec.clusterId(foundingBytes),
                founding,
                foundingBytes,
                storageId,
                bootCount,
                lifeId,
                new Levels(Levels.KNOWN, 0, 0, 0),
                new Contact(node, "", bootCount),
                null);
    }

    /** {@return the same, which can be reached there, and is that} */
    public NodeIdentity at(String where, int priority, Contact.Kind kind, String zone) {
        Contact told = new Contact(node, where, bootCount, priority, kind, zone);
        return new NodeIdentity(
                node, cluster, founding, foundingBytes, storageId, bootCount, lifeId, levels, told, restartPoint);
    }

    /** {@return the same, which can read so much} */
    public NodeIdentity reading(Levels more) {
        return new NodeIdentity(
                node, cluster, founding, foundingBytes, storageId, bootCount, lifeId, more, contact, restartPoint);
    }

    /** {@return the same, with a restart point} */
    public NodeIdentity restartedAt(RestartPoint point) {
        return new NodeIdentity(
                node, cluster, founding, foundingBytes, storageId, bootCount, lifeId, levels, contact, point);
    }

    public int group() {
        return founding.group();
    }

    /**
     * {@return a number above all that an earlier life of this storage began with and counted up: what is asked in this life is
     * numbered from here, so that a late answer to the life before is not taken for one to a new question}
     */
    public long firstNumber() {
        return bootCount << 40;
    }

    /** {@return whether a node is one of the founders} */
    public boolean isFounder(int id) {
        return founding.members().stream().anyMatch(member -> member.node() == id);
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
                foundingBytes,
                lifeId,
                levels,
                contact.address(),
                contact.priority(),
                contact.kind(),
                firstChange,
                contact.zone(),
                instanceId,
                restartPoint);
    }

    /** {@return the largest command where all members can read this much} */
    public int valueBytes(Levels common) {
        return Math.max(founding.valueBytesMax(), common.valueBytes());
    }

    /** {@return the largest frame where all members can read this much} */
    public int frameBytes(Levels common) {
        return Math.max(founding.frameBytesMax(), common.frameBytes());
    }
}
