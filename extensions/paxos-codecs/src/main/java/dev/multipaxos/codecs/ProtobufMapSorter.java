package dev.multipaxos.codecs;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.codecs.ProtobufSchema.Field;
import dev.multipaxos.codecs.ProtobufSchema.MessageType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * Sorts the maps of an encoded message as the deterministic serialization of generated classes does. That serialization
 * does not reach into an {@code Any}, and a {@code DynamicMessage} ignores it.
 */
final class ProtobufMapSorter {
    private static final int KEY_NUMBER = 1;
    private static final Comparator<Entry> BY_KEY =
            Comparator.comparingLong(Entry::numericKey).thenComparing(Entry::textKey);

    /** An entry of a map, from its tag on. One of the two keys is always 0 or empty. */
    private record Entry(long numericKey, String textKey, int start, int end) {}

    private ProtobufMapSorter() {}

    /** Sorts the maps among a message's own fields in place. The last of two entries with one key stays the last. */
    static void sort(MessageType type, Bytes message) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(message.array(), message.offset(), message.length());
        List<Entry> entries = new ArrayList<>(); // adjacent entries of one map
        int start = 0;
        for (int tag, previous = 0; (tag = in.readTag()) != 0; previous = tag) {
            if (tag != previous) {
                reorder(entries, message);
                entries.clear();
            }
            Field field = type.field(WireFormat.getTagFieldNumber(tag));
            if (field != null && field.isMap() && field.wireType() == WireFormat.getTagWireType(tag)) {
                entries.add(readEntry(in, Objects.requireNonNull(field.message()), start));
            } else {
                in.skipField(tag);
            }
            start = in.getTotalBytesRead();
        }
        reorder(entries, message);
    }

    private static Entry readEntry(CodedInputStream in, MessageType entry, int start) throws IOException {
        Field key = Objects.requireNonNull(entry.field(KEY_NUMBER));
        int outer = in.pushLimit(in.readRawVarint32());
        long number = 0;
        String text = "";
        for (int tag; (tag = in.readTag()) != 0; ) {
            if (tag != (KEY_NUMBER << 3 | key.wireType())) {
                in.skipField(tag);
                continue;
            }
            switch (key.descriptor().getType()) {
                case STRING -> text = in.readString();
                case INT32, UINT32 -> number = in.readInt32();
                case SINT32 -> number = in.readSInt32();
                case SINT64 -> number = in.readSInt64();
                case FIXED32, SFIXED32 -> number = in.readFixed32();
                case FIXED64, SFIXED64 -> number = in.readFixed64();
                default -> number = in.readInt64();
            }
        }
        in.popLimit(outer);
        return new Entry(number, text, start, in.getTotalBytesRead());
    }

    private static void reorder(List<Entry> entries, Bytes message) {
        if (entries.size() < 2) {
            return;
        }
        int start = entries.getFirst().start();
        byte[] sorted = new byte[entries.getLast().end() - start];
        ByteBuffer out = ByteBuffer.wrap(sorted);
        entries.sort(BY_KEY);
        for (Entry entry : entries) {
            out.put(message.array(), message.offset() + entry.start(), entry.end() - entry.start());
        }
        System.arraycopy(sorted, 0, message.array(), message.offset() + start, sorted.length);
    }
}
