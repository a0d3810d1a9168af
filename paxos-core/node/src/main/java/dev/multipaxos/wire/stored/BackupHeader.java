package dev.multipaxos.wire.stored;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.RegisterCodec;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.BackupProto.BackupHead;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The header that precedes the content of a backup file.
 *
 * @param isLog true if the content is part of the log, false if it is a snapshot
 * @param bootstrapConfig the cluster's bootstrap configuration
 * @param node the member that the data was copied from
 * @param slot the last slot of the snapshot, or the first slot of the log
 * @param logTimeMillis the log time after the last slot of the snapshot; 0 for a log file
 * @param writtenMillis the time at which the backup began, according to the clock of the machine that took the backup
 * @param members the members' addresses at that time
 * @param isStale whether the snapshot may be out of date, because no quorum has confirmed that it is current
 * @param instanceId the cluster's {@link InstanceId}
 * @param encryption the encryption parameters; null if the content is not encrypted
 * @param group the group's name, if the backup holds only one group of a cluster of hosts; empty if the backup covers
 *     the whole cluster
 */
public record BackupHeader(
        boolean isLog,
        BootstrapConfig bootstrapConfig,
        int node,
        long slot,
        long logTimeMillis,
        long writtenMillis,
        List<Contact> members,
        boolean isStale,
        long instanceId,
        @Nullable Encryption encryption,
        String group) {

    /** The highest supported format version. Only backups of hosts are written in this version. */
    public static final int FORMAT = 3;

    private static final int ENCRYPTED_FORMAT = 2;
    private static final int PLAIN_FORMAT = 1;

    /**
     * The parameters of an encrypted file.
     *
     * @param keyId the id of the operator's key
     * @param salt random bytes from which the file's own key is derived
     * @param keyCheck a value derived from the key and the salt. It lets a reader recognize a wrong key, which would
     *     otherwise be reported as corruption
     */
    public record Encryption(String keyId, Bytes salt, long keyCheck) {}

    private static final Parser<BackupHead> PARSER = HeaderFields.parser(BackupHead.parser());

    /** Makes an immutable copy of the list. */
    public BackupHeader {
        members = List.copyOf(members);
    }

    /** Creates the header of a file that covers a whole cluster. */
    public BackupHeader(
            boolean isLog,
            BootstrapConfig bootstrapConfig,
            int node,
            long slot,
            long logTimeMillis,
            long writtenMillis,
            List<Contact> members,
            boolean isStale,
            long instanceId,
            @Nullable Encryption encryption) {
        this(
                isLog,
                bootstrapConfig,
                node,
                slot,
                logTimeMillis,
                writtenMillis,
                members,
                isStale,
                instanceId,
                encryption,
                "");
    }

    /** {@return a copy of this header with the given encryption parameters} */
    public BackupHeader withEncryption(Encryption parameters) {
        return new BackupHeader(
                isLog,
                bootstrapConfig,
                node,
                slot,
                logTimeMillis,
                writtenMillis,
                members,
                isStale,
                instanceId,
                parameters,
                group);
    }

    /** {@return a header for one of this backup's log files, or for the file that records the backup's progress} */
    public BackupHeader forLog(long firstSlot, long millis, long clusterInstance) {
        return new BackupHeader(
                true, bootstrapConfig, node, firstSlot, 0, millis, members, false, clusterInstance, null, group);
    }

    /**
     * {@return whether the file belongs to a backup of hosts} Such a file contains the entries of many groups. The slot
     * numbers of the file count batches of these entries. They are unrelated to the slots of any group.
     */
    public boolean isOfHosts() {
        return bootstrapConfig.group() == BootstrapConfig.CATALOG;
    }

    /** {@return whether the two files provably come from different clusters} */
    public boolean isOfOtherCluster(BackupHeader other) {
        return cluster() != other.cluster() || InstanceId.differ(instanceId, other.instanceId);
    }

    /** {@return the id of the key; empty if the file is not encrypted} */
    public String keyId() {
        return encryption == null ? "" : encryption.keyId();
    }

    /** {@return the id of the cluster that was backed up} */
    public long cluster() {
        return BootstrapConfigCodec.clusterId(bootstrapConfig);
    }

    /** {@return the encoded header} */
    public Bytes encode() {
        Bytes record = BootstrapConfigCodec.encode(bootstrapConfig);
        BackupHead.Builder proto = BackupHead.newBuilder()
                .setFormat(isOfHosts() ? FORMAT : encryption == null ? PLAIN_FORMAT : ENCRYPTED_FORMAT)
                .setGroup(group)
                .setLog(isLog)
                .setBootstrapRecord(ByteString.copyFrom(record.array(), record.offset(), record.length()))
                .setNode(node)
                .setSlot(slot)
                .setLogTimeMillis(logTimeMillis)
                .setWrittenMillis(writtenMillis)
                .setStale(isStale)
                .setInstanceId(instanceId);
        if (encryption != null) {
            proto.setKeyId(encryption.keyId())
                    .setSalt(ByteString.copyFrom(encryption.salt().toArray()))
                    .setKeyCheck(encryption.keyCheck());
        }
        members.forEach(member -> proto.addMembers(RegisterCodec.toProto(member)));
        return Bytes.wrap(proto.build().toByteArray());
    }

    /**
     * Decodes the output of {@link #encode}.
     *
     * @param bytes untrusted input
     * @throws WireException if the header is invalid, or its format is newer than this version supports
     */
    public static BackupHeader decode(Bytes bytes) throws WireException {
        BackupHead proto;
        try {
            proto = PARSER.parseFrom(bytes.array(), bytes.offset(), bytes.length());
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("header of a backup", e);
        }
        if (proto.getFormat() < 1 || proto.getFormat() > FORMAT) {
            throw HeaderFields.bad("the backup has format " + proto.getFormat()
                    + ", but this version reads formats up to " + FORMAT + "; a newer version may have written it");
        }
        if (proto.getFormat() == ENCRYPTED_FORMAT && proto.getKeyId().isEmpty()) {
            throw HeaderFields.bad("the backup is encrypted, but specifies no key");
        }
        return new BackupHeader(
                proto.getLog(),
                BootstrapConfigCodec.decode(
                        Bytes.wrap(proto.getBootstrapRecord().toByteArray())),
                HeaderFields.node("the source of the backup", proto.getNode()),
                HeaderFields.slot(proto.getSlot()),
                proto.getLogTimeMillis(),
                proto.getWrittenMillis(),
                RegisterCodec.contacts(proto.getMembersList()),
                proto.getStale(),
                proto.getInstanceId(),
                proto.getFormat() == PLAIN_FORMAT || proto.getKeyId().isEmpty()
                        ? null
                        : new Encryption(
                                proto.getKeyId(), Bytes.wrap(proto.getSalt().toByteArray()), proto.getKeyCheck()),
                proto.getGroup());
    }
}
