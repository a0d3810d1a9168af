package dev.multipaxos.wire.catalog;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.proto.BackupProto;
import dev.multipaxos.wire.stored.SnapshotCodec;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the entries of a backup of hosts. Each entry is prefixed with its length. Stateless. */
public final class BackupEntryCodec {

    private BackupEntryCodec() {}

    public static Bytes encode(BackupEntry entry) throws IOException {
        BackupProto.BackupEntry.Builder proto = BackupProto.BackupEntry.newBuilder();
        switch (entry) {
            case BackupEntry.Listing listing -> {
                ByteString.Output state = ByteString.newOutput();
                CatalogCodec.write(listing.changed(), state);
                proto.getListingBuilder()
                        .setHeader(wrap(SnapshotCodec.encode(listing.at())))
                        .setState(state.toByteString())
                        .addAllRemoved(listing.removed())
                        .setUnknownSinceMillis(listing.unknownSinceMillis());
            }
            case BackupEntry.Chunk chunk ->
                proto.getChunkBuilder()
                        .setGroup(chunk.group())
                        .setContent(wrap(chunk.content()))
                        .setFirst(chunk.isFirst())
                        .setLast(chunk.isLast());
            case BackupEntry.Slots slots ->
                proto.getSlotsBuilder().setGroup(slots.group()).setLogPart(wrap(slots.logPart()));
            case BackupEntry.Gap gap ->
                proto.getGapBuilder().setGroup(gap.group()).setMillis(gap.completeMillis());
            case BackupEntry.Behind behind -> {
                BackupProto.BackupEntry.Behind.Builder groups = proto.getBehindBuilder();
                new TreeMap<>(behind.completeMillis())
                        .forEach((group, millis) ->
                                groups.addGroupsBuilder().setGroup(group).setMillis(millis));
            }
            case BackupEntry.End end -> proto.getEndBuilder().setConsistent(end.isConsistent());
        }
        return HeaderFields.delimited(proto.build());
    }

    private static ByteString wrap(Bytes bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes.array(), bytes.offset(), bytes.length());
    }

    /**
     * {@return the next entry of an untrusted stream, or null at the end of the stream}
     *
     * @throws IOException if the stream fails, or the entry is truncated or invalid
     */
    public static @Nullable BackupEntry read(InputStream in) throws IOException {
        int first = in.read();
        if (first < 0) {
            return null;
        }
        int length = CodedInputStream.readRawVarint32(first, in);
        byte[] bytes = in.readNBytes(Math.max(0, length));
        if (bytes.length != length) {
            throw HeaderFields.bad("an entry of the backup is truncated");
        }
        try {
            return fromProto(BackupProto.BackupEntry.parseFrom(bytes));
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("entry of a backup", e);
        }
    }

    private static BackupEntry fromProto(BackupProto.BackupEntry proto) throws IOException {
        return switch (proto.getKindCase()) {
            case LISTING ->
                new BackupEntry.Listing(
                        SnapshotCodec.readHeader(proto.getListing().getHeader().newInput()),
                        CatalogCodec.read(proto.getListing().getState().newInput()),
                        proto.getListing().getRemovedList(),
                        proto.getListing().getUnknownSinceMillis());
            case CHUNK ->
                new BackupEntry.Chunk(
                        proto.getChunk().getGroup(),
                        Bytes.wrap(proto.getChunk().getContent().toByteArray()),
                        proto.getChunk().getFirst(),
                        proto.getChunk().getLast());
            case SLOTS ->
                new BackupEntry.Slots(
                        proto.getSlots().getGroup(),
                        Bytes.wrap(proto.getSlots().getLogPart().toByteArray()));
            case GAP ->
                new BackupEntry.Gap(proto.getGap().getGroup(), proto.getGap().getMillis());
            case BEHIND -> {
                Map<Integer, Long> groups = new TreeMap<>();
                proto.getBehind().getGroupsList().forEach(one -> groups.put(one.getGroup(), one.getMillis()));
                yield new BackupEntry.Behind(groups);
            }
            case END -> new BackupEntry.End(proto.getEnd().getConsistent());
            case KIND_NOT_SET -> throw HeaderFields.bad("an entry of a backup that this version does not know");
        };
    }
}
