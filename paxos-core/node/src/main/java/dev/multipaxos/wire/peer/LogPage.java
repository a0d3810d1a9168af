package dev.multipaxos.wire.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.MetadataProto;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a member's journal holds for consecutive slots, beginning with the slot that was requested.
 *
 * @param upTo the last slot that the page describes
 * @param records by slot, a {@link Record.Chosen} if the member knows the chosen value, and otherwise the member's last
 *     vote. The member has never voted in a described slot that has no record
 */
public record LogPage(long upTo, Map<Long, Record> records) {
    /** The page that describes no slot. */
    public static final LogPage EMPTY = new LogPage(0, Map.of());

    /** The maximum number of slots that a page describes. */
    public static final int SLOTS_MAX = 2_048;

    private static final Parser<MetadataProto.LogPage> PARSER = HeaderFields.parser(MetadataProto.LogPage.parser());

    /** {@return the page that holds the chosen values of consecutive slots} */
    public static LogPage ofChosen(long fromSlot, List<Value> values) {
        Map<Long, Record> records = new TreeMap<>();
        for (int i = 0; i < values.size(); i++) {
            records.put(fromSlot + i, new Record.Chosen(fromSlot + i, values.get(i)));
        }
        return new LogPage(fromSlot + values.size() - 1, records);
    }

    /** {@return the values from a slot on, up to the first slot whose chosen value the member does not know} */
    public List<Value> chosenFrom(long slot) {
        List<Value> values = new ArrayList<>();
        while (records.get(slot + values.size()) instanceof Record.Chosen chosen) {
            values.add(chosen.value());
        }
        return values;
    }

    public Bytes encode() {
        ByteString.Output bytes = ByteString.newOutput();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            for (Record record : records.values()) {
                Bytes head = RecordCodec.head(record);
                Bytes body = RecordCodec.body(record);
                out.writeUInt32NoTag(RecordCodec.kind(record));
                out.writeUInt32NoTag(head.length() + body.length());
                out.writeRawBytes(head.array(), head.offset(), head.length());
                out.writeRawBytes(body.array(), body.offset(), body.length());
            }
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write to memory", e);
        }
        return Bytes.wrap(MetadataProto.LogPage.newBuilder()
                .setUpTo(upTo)
                .setRecords(bytes.toByteString())
                .build()
                .toByteArray());
    }

    /** {@return the page; null if the bytes are a response of the change feed} */
    public static @Nullable LogPage decode(Bytes bytes) throws WireException {
        try {
            MetadataProto.LogPage proto = PARSER.parseFrom(bytes.array(), bytes.offset(), bytes.length());
            Map<Long, Record> records = new TreeMap<>();
            for (CodedInputStream in = proto.getRecords().newCodedInput(); !in.isAtEnd(); ) {
                Record record = RecordCodec.decode(in.readUInt32(), Bytes.wrap(in.readByteArray()));
                long slot = RecordCodec.slotFrom(record);
                if (slot == 0 || slot > proto.getUpTo() || records.size() == SLOTS_MAX) {
                    throw HeaderFields.bad("a record is outside its page of the log");
                }
                records.put(slot, record);
            }
            return proto.hasUpTo() ? new LogPage(proto.getUpTo(), records) : null;
        } catch (IOException e) {
            throw HeaderFields.invalid("page of the log", e);
        }
    }
}
