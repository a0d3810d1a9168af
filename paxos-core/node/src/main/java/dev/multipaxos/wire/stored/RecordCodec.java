package dev.multipaxos.wire.stored;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.HeaderWriter;
import dev.multipaxos.wire.RegisterCodec;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.ResponseChecksum;
import dev.multipaxos.wire.Values;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.JournalProto.AcceptedHead;
import dev.multipaxos.wire.proto.JournalProto.ChosenUpToHead;
import dev.multipaxos.wire.proto.JournalProto.ConfirmedHead;
import dev.multipaxos.wire.proto.JournalProto.ContactsHead;
import dev.multipaxos.wire.proto.JournalProto.InstalledHead;
import dev.multipaxos.wire.proto.JournalProto.LeaseLimitHead;
import dev.multipaxos.wire.proto.JournalProto.PinnedHead;
import dev.multipaxos.wire.proto.JournalProto.RecordKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes journal records. Protocol records hold the Paxos state, such as promises and votes. Runtime
 * records hold the node's other durable state. A record has a kind number, a head and a body. The head is a varint
 * length and a Protocol Buffers message. The body contains the commands of the record's value. The storage layer keeps
 * the kind number and the slot range next to the head and the body. Stateless and thread-safe.
 */
public final class RecordCodec {
    /** The kind number of the runtime record {@link dev.multipaxos.wire.stored.PeerStorageRecord}. */
    public static final int PINNED = RecordKind.RECORD_KIND_PINNED_VALUE;

    // Each field has the same number in every kind of head, so one writer and one reader handle all kinds.
    private static final int SLOT = AcceptedHead.SLOT_FIELD_NUMBER;
    private static final int BALLOT = AcceptedHead.BALLOT_FIELD_NUMBER;
    private static final int VALUE = AcceptedHead.VALUE_FIELD_NUMBER;
    private static final int INTACT = InstalledHead.INTACT_FIELD_NUMBER;

    private static final Parser<ChosenUpToHead> CHOSEN_UP_TO_HEAD = HeaderFields.parser(ChosenUpToHead.parser());
    private static final Parser<PinnedHead> PINNED_HEAD = HeaderFields.parser(PinnedHead.parser());

    /** The kind number of the runtime record {@link dev.multipaxos.wire.stored.BootstrapConfirmedRecord}. */
    public static final int CONFIRMED = RecordKind.RECORD_KIND_CONFIRMED_VALUE;

    private static final Parser<ConfirmedHead> CONFIRMED_HEAD = HeaderFields.parser(ConfirmedHead.parser());

    /** The kind number of the runtime record {@link dev.multipaxos.wire.stored.LeaseLimit}. */
    public static final int LEASE_LIMIT = RecordKind.RECORD_KIND_LEASE_LIMIT_VALUE;

    /** The kind number of the runtime record {@link dev.multipaxos.wire.stored.Contacts}. */
    public static final int CONTACTS = RecordKind.RECORD_KIND_CONTACTS_VALUE;

    /** The kind number of a {@link StateRecord}, which only hosts write. */
    public static final int STATE = RecordKind.RECORD_KIND_STATE_VALUE;

    /**
     * The kind number of a {@link Requirement} that records why a group must not run on this host again. Only hosts
     * write such records.
     */
    public static final int REFUSAL = RecordKind.RECORD_KIND_REFUSAL_VALUE;

    private RecordCodec() {}

    /** Returns the kind number of a protocol record. */
    public static int kind(Record record) {
        return switch (record) {
            case Record.Accepted _ -> RecordKind.RECORD_KIND_ACCEPTED_VALUE;
            case Record.ChosenUpTo _ -> RecordKind.RECORD_KIND_CHOSEN_UP_TO_VALUE;
            case Record.Chosen _ -> RecordKind.RECORD_KIND_CHOSEN_VALUE;
            case Record.Promised _ -> RecordKind.RECORD_KIND_PROMISED_VALUE;
            case Record.Installed _ -> RecordKind.RECORD_KIND_INSTALLED_VALUE;
        };
    }

    /**
     * Returns the first slot that a record covers, or 0 if it covers none. A {@link Record.ChosenUpTo} or {@link
     * Record.Installed} refers to slots but covers none.
     */
    public static long slotFrom(Record record) {
        if (record instanceof Record.Accepted accepted) {
            return accepted.slot();
        }
        return record instanceof Record.Chosen chosen ? chosen.slot() : 0;
    }

    /** Returns the last slot that a record covers, or 0 if it covers none. */
    public static long slotTo(Record record) {
        return slotFrom(record);
    }

    /** Encodes the length-prefixed head of a record. */
    public static Bytes head(Record record) {
        return switch (record) {
            case Record.Accepted accepted -> head(accepted.slot(), accepted.ballot(), accepted.value());
            case Record.ChosenUpTo chosen -> head(chosen.slot(), Ballot.ZERO, null);
            case Record.Chosen chosen -> head(chosen.slot(), Ballot.ZERO, chosen.value());
            case Record.Promised promised -> head(0, promised.ballot(), null);
            case Record.Installed installed -> head(installed);
        };
    }

    /** Encodes the head of a record that also carries a checksum, which {@link #decode} skips. */
    public static Bytes head(Record.ChosenUpTo prefix, @Nullable ResponseChecksum responses) {
        return responses == null
                ? head(prefix)
                : HeaderFields.delimited(ChosenUpToHead.newBuilder()
                        .setSlot(prefix.slot())
                        .setResponses(responses.toProto())
                        .build());
    }

    /** {@return the checksum that a record carries; null if it has none} */
    public static @Nullable ResponseChecksum responses(int kind, Bytes bytes) throws WireException {
        if (kind != RecordKind.RECORD_KIND_CHOSEN_UP_TO_VALUE) {
            return null;
        }
        try {
            CodedInputStream in = CodedInputStream.newInstance(bytes.array(), bytes.offset(), bytes.length());
            Body.afterHeader(bytes, in).end();
            return ResponseChecksum.of(CHOSEN_UP_TO_HEAD.parseFrom(in).getResponses());
        } catch (IOException e) {
            throw HeaderFields.invalid("record of kind " + kind, e);
        }
    }

    private static Bytes head(Record.Installed installed) {
        SlotRanges intact = installed.intact();
        ByteBuffer bounds = ByteBuffer.allocate(2 * Long.BYTES * intact.count());
        for (int i = 0; i < intact.count(); i++) {
            bounds.putLong(intact.first(i)).putLong(intact.last(i));
        }
        return HeaderFields.delimited(InstalledHead.newBuilder()
                .setSlot(installed.slot())
                .setIntact(ByteString.copyFrom(bounds.array()))
                .build());
    }

    private static SlotRanges intact(byte[] encoded) throws WireException {
        long[] bounds = new long[encoded.length / Long.BYTES];
        ByteBuffer.wrap(encoded).asLongBuffer().get(bounds);
        try {
            return SlotRanges.ofBounds(bounds);
        } catch (IllegalArgumentException e) {
            throw HeaderFields.bad("the intact slots of an installed snapshot are invalid: " + e.getMessage());
        }
    }

    /** Encodes the head by hand, because this method runs for every slot on every member. */
    private static Bytes head(long slot, Ballot ballot, @Nullable Value value) {
        HeaderWriter out = new HeaderWriter();
        out.int64(SLOT, slot);
        Values.writeBallot(out, BALLOT, ballot);
        if (value != null) {
            Values.writeValue(out, VALUE, value);
        }
        return out.finish();
    }

    /**
     * Returns the body of a record, which is the commands of the record's value. They are not copied. The body is empty
     * if there are no commands.
     */
    public static Bytes body(Record record) {
        if (record instanceof Record.Accepted accepted) {
            return Values.body(accepted.value());
        }
        return record instanceof Record.Chosen chosen ? Values.body(chosen.value()) : Bytes.EMPTY;
    }

    /**
     * Decodes a protocol record.
     *
     * @param bytes the untrusted head and body
     * @return the record, whose commands are a slice of {@code bytes}, not a copy
     * @throws WireException if the bytes are not a valid protocol record
     */
    public static Record decode(int kind, Bytes bytes) throws WireException {
        if (isRuntimes(kind)) {
            throw HeaderFields.bad("record kind " + kind + " belongs to the runtime, not to the protocol");
        }
        try {
            CodedInputStream in = CodedInputStream.newInstance(bytes.array(), bytes.offset(), bytes.length());
            Body body = Body.afterHeader(bytes, in);
            long slot = 0;
            Ballot ballot = Ballot.ZERO;
            Value value = null;
            byte[] intact = null;
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (tag) {
                    case SLOT << 3 | WireFormat.WIRETYPE_VARINT -> slot = in.readInt64();
                    case BALLOT << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED -> ballot = Values.readBallot(in);
                    case VALUE << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED -> value = Values.readValue(in, body);
                    case INTACT << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED -> intact = in.readByteArray();
                    default -> HeaderFields.skip(in, tag);
                }
            }
            in.checkLastTagWas(0);
            body.end();
            return record(kind, slot, ballot, value, intact == null ? SlotRanges.EMPTY : intact(intact));
        } catch (IOException e) {
            throw HeaderFields.invalid("record of kind " + kind, e);
        }
    }

    private static Record record(int kind, long slot, Ballot ballot, @Nullable Value value, SlotRanges intact)
            throws WireException {
        switch (kind) {
            case RecordKind.RECORD_KIND_PROMISED_VALUE -> {
                return new Record.Promised(Values.used(ballot));
            }
            case RecordKind.RECORD_KIND_ACCEPTED_VALUE -> {
                return new Record.Accepted(HeaderFields.slot(slot), Values.used(ballot), Values.present(slot, value));
            }
            case RecordKind.RECORD_KIND_CHOSEN_VALUE -> {
                return new Record.Chosen(HeaderFields.slot(slot), Values.present(slot, value));
            }
            case RecordKind.RECORD_KIND_CHOSEN_UP_TO_VALUE -> {
                return new Record.ChosenUpTo(HeaderFields.notNegative("the end of the chosen prefix", slot));
            }
            case RecordKind.RECORD_KIND_INSTALLED_VALUE -> {
                return new Record.Installed(HeaderFields.slot(slot), intact);
            }
            default ->
                throw HeaderFields.bad("record kind " + kind + " is unknown; a newer version may have written it");
        }
    }

    /** Returns whether a kind number denotes a runtime record rather than a protocol record. */
    public static boolean isRuntimes(int kind) {
        return kind == PINNED || kind == CONFIRMED || kind == LEASE_LIMIT || kind == CONTACTS;
    }

    /** Returns the kind number of a runtime record. */
    public static int kind(RuntimeRecord record) {
        return switch (record) {
            case PeerStorageRecord _ -> PINNED;
            case BootstrapConfirmedRecord _ -> CONFIRMED;
            case LeaseLimit _ -> LEASE_LIMIT;
            case Contacts _ -> CONTACTS;
        };
    }

    /** Encodes a complete runtime record, which has no body. */
    public static Bytes encode(RuntimeRecord record) {
        return switch (record) {
            case PeerStorageRecord peerStorageRecord -> {
                PinnedHead.Builder head = PinnedHead.newBuilder()
                        .setNode(peerStorageRecord.node())
                        .setStorageId(peerStorageRecord.storageId())
                        .setBootCount(peerStorageRecord.bootCount())
                        .setPosition(peerStorageRecord.position())
                        .setCluster(peerStorageRecord.cluster())
                        .setRestartToken(peerStorageRecord.restartToken());
                RestartPoint own = peerStorageRecord.ownRestartPoint();
                if (own != null) {
                    head.setOwnRestartPoint(own.toProto());
                }
                yield HeaderFields.delimited(head.build());
            }
            case BootstrapConfirmedRecord bootstrapConfirmedRecord ->
                HeaderFields.delimited(ConfirmedHead.newBuilder()
                        .setStorageId(bootstrapConfirmedRecord.storageId())
                        .build());
            case LeaseLimit limit ->
                HeaderFields.delimited(
                        LeaseLimitHead.newBuilder().setNanos(limit.nanos()).build());
            case Contacts known -> {
                ContactsHead.Builder head = ContactsHead.newBuilder();
                known.contacts().forEach(contact -> head.addContacts(RegisterCodec.toProto(contact)));
                yield HeaderFields.delimited(head.build());
            }
        };
    }

    /**
     * Decodes a runtime record from untrusted bytes.
     *
     * @throws WireException if the bytes are not a valid runtime record
     */
    public static RuntimeRecord decodeRuntimes(int kind, Bytes bytes) throws WireException {
        if (!isRuntimes(kind)) {
            throw HeaderFields.bad("record kind " + kind + " does not belong to the runtime");
        }
        try {
            CodedInputStream in = CodedInputStream.newInstance(bytes.array(), bytes.offset(), bytes.length());
            Body body = Body.afterHeader(bytes, in);
            body.end();
            return switch (kind) {
                case PINNED -> peerStorageRecord(PINNED_HEAD.parseFrom(in));
                case CONFIRMED -> bootstrapConfirmedRecord(CONFIRMED_HEAD.parseFrom(in));
                case CONTACTS -> new Contacts(RegisterCodec.readContacts(in));
                default ->
                    leaseLimit(HeaderFields.parser(LeaseLimitHead.parser()).parseFrom(in));
            };
        } catch (IOException e) {
            throw HeaderFields.invalid("record of kind " + kind, e);
        }
    }

    private static PeerStorageRecord peerStorageRecord(PinnedHead head) throws WireException {
        if (head.getStorageId() == 0) {
            throw HeaderFields.bad("node " + head.getNode() + " is recorded without a storage id");
        }
        return new PeerStorageRecord(
                HeaderFields.node("the pinned", head.getNode()),
                head.getStorageId(),
                HeaderFields.notNegative("the boot count", head.getBootCount()),
                HeaderFields.notNegative("the journal position", head.getPosition()),
                head.getCluster(),
                head.getRestartToken(),
                RestartPoint.of(head.getOwnRestartPoint()));
    }

    private static BootstrapConfirmedRecord bootstrapConfirmedRecord(ConfirmedHead head) throws WireException {
        if (head.getStorageId() == 0) {
            throw HeaderFields.bad("the bootstrap confirmation has no storage id");
        }
        return new BootstrapConfirmedRecord(head.getStorageId());
    }

    private static LeaseLimit leaseLimit(LeaseLimitHead head) throws WireException {
        return new LeaseLimit(HeaderFields.notNegative("the length of leases", head.getNanos()));
    }
}
