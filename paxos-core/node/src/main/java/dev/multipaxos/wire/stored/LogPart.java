package dev.multipaxos.wire.stored;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the chosen values of consecutive slots. Members send values to an operator in this format, and backups store
 * them in this format. Each slot is a {@link Record.Chosen} journal record, prefixed with its length (4 bytes,
 * big-endian).
 */
public final class LogPart {

    private LogPart() {}

    /** Encodes the values chosen in consecutive slots, starting at {@code fromSlot}. */
    public static Bytes encode(long fromSlot, List<Value> values) {
        List<Bytes> parts = new ArrayList<>(3 * values.size());
        long slot = fromSlot;
        for (Value value : values) {
            Record.Chosen chosen = new Record.Chosen(slot++, value);
            Bytes head = RecordCodec.head(chosen);
            Bytes body = RecordCodec.body(chosen);
            parts.add(Bytes.wrap(ByteBuffer.allocate(Integer.BYTES)
                    .putInt(head.length() + body.length())
                    .array()));
            parts.add(head);
            parts.add(body);
        }
        return HeaderFields.concatenated(parts);
    }

    /**
     * Decodes untrusted bytes into the chosen values of consecutive slots.
     *
     * @throws WireException if the bytes are invalid
     */
    public static List<Record.Chosen> decode(Bytes bytes) throws WireException {
        List<Record.Chosen> all = new ArrayList<>();
        ByteBuffer in = bytes.toByteBuffer();
        int kind = RecordCodec.kind(new Record.Chosen(1, Value.NO_OP));
        while (in.hasRemaining()) {
            int length = in.remaining() < Integer.BYTES ? -1 : in.getInt();
            if (length < 0 || length > in.remaining()) {
                throw HeaderFields.bad("a part of the log is truncated");
            }
            Record.Chosen next =
                    (Record.Chosen) RecordCodec.decode(kind, bytes.slice(bytes.length() - in.remaining(), length));
            if (!all.isEmpty() && next.slot() != all.get(all.size() - 1).slot() + 1) {
                throw HeaderFields.bad("slot " + next.slot() + " follows slot "
                        + all.get(all.size() - 1).slot());
            }
            all.add(next);
            in.position(in.position() + length);
        }
        return all;
    }
}
