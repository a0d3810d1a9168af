package dev.multipaxos.codecs;

import static com.google.protobuf.WireFormat.WIRETYPE_END_GROUP;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_START_GROUP;

import com.google.protobuf.Any;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.codecs.ProtobufSchema.Constant;
import dev.multipaxos.codecs.ProtobufSchema.Constants;
import dev.multipaxos.codecs.ProtobufSchema.Field;
import dev.multipaxos.codecs.ProtobufSchema.MessageType;
import java.io.IOException;
import java.util.regex.Pattern;

/**
 * Compares an encoded message with a schema. It reads the bytes, because a parsed message does not show what the parser
 * has dropped, and because reflection on messages is slow. An instance is used for one message, by one thread.
 */
final class ProtobufScan {
    /** The parser stops at 100 levels, but does not count those inside an {@code Any}. */
    private static final int DEPTH_MAX = 200;

    private static final int TYPE_URL_TAG = Any.TYPE_URL_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;
    private static final int VALUE_TAG = Any.VALUE_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;

    /** A sender can put any text into a type URL, so an error repeats only what looks like the name of a type. */
    private static final Pattern TYPE_NAME = Pattern.compile("[\\w.]{1,200}");

    private final ProtobufSchema schema;
    private final Bytes bytes;
    private final CodedInputStream in;
    private final int version;
    private final boolean sorts;

    private ProtobufScan(ProtobufSchema schema, Bytes bytes, int version, boolean sorts) {
        this.schema = schema;
        this.bytes = bytes;
        this.in = CodedInputStream.newInstance(bytes.array(), bytes.offset(), bytes.length());
        this.version = version;
        this.sorts = sorts;
    }

    /**
     * Checks that a version of the application knows every part of a message.
     *
     * @throws PaxosException.NotExecuted if a part needs a later version
     * @throws IllegalArgumentException if the schema lacks a part
     */
    static void check(ProtobufSchema schema, Bytes bytes, int version) {
        new ProtobufScan(schema, bytes, version, false).scanRoot();
    }

    /** Checks that the schema has every part of a message, and sorts the entries of its maps in place. */
    static void checkAndSort(ProtobufSchema schema, Bytes bytes) {
        new ProtobufScan(schema, bytes, Integer.MAX_VALUE, true).scanRoot();
    }

    private void scanRoot() {
        try {
            scanMessage(schema.root, 0);
        } catch (IOException e) {
            throw ProtobufCodec.undecodable(e);
        }
    }

    /** Reads fields up to the current limit, or up to the end of a group. */
    private void scanMessage(MessageType type, int depth) throws IOException {
        if (depth > DEPTH_MAX) {
            throw new IOException("it has more than " + DEPTH_MAX + " levels of nesting");
        } else if (type.since > version) {
            throw tooNew("the type " + type.descriptor.getFullName(), type.since);
        }
        int start = in.getTotalBytesRead();
        boolean hasMap = false;
        int end = start;
        for (int tag; (tag = in.readTag()) != 0 && WireFormat.getTagWireType(tag) != WIRETYPE_END_GROUP; ) {
            Field field = type.field(WireFormat.getTagFieldNumber(tag));
            if (field == null) {
                skipUnknown(type, tag);
            } else {
                scanField(field, tag, depth);
                hasMap |= field.isMap();
            }
            end = in.getTotalBytesRead();
        }
        if (type.isAny) {
            scanPacked(bytes.slice(start, end - start), depth);
        } else if (hasMap && sorts) {
            ProtobufMapSorter.sort(type, bytes.slice(start, end - start));
        }
    }

    private void skipUnknown(MessageType type, int tag) throws IOException {
        int number = WireFormat.getTagFieldNumber(tag);
        if (schema.acceptsUnknown || type.descriptor.isReservedNumber(number)) {
            in.skipField(tag);
        } else if (type.descriptor.isExtensionNumber(number)) {
            throw new IllegalArgumentException(type.descriptor.getFullName() + " has the extension " + number
                    + ", which would be decoded as an unknown field. Declare an ordinary field instead");
        } else {
            throw ProtobufCodec.unknown(type.descriptor.getFullName() + " has a field with the number " + number);
        }
    }

    private void scanField(Field field, int tag, int depth) throws IOException {
        if (field.since() > version) {
            throw tooNew("the field " + field.descriptor().getFullName(), field.since());
        }
        int wireType = WireFormat.getTagWireType(tag);
        boolean isPacked = field.isPackable() && wireType == WIRETYPE_LENGTH_DELIMITED;
        MessageType message = field.message();
        Constants constants = field.constants();
        if (wireType != field.wireType() && !isPacked) { // The parser takes such a field for an unknown one.
            if (!schema.acceptsUnknown) {
                throw ProtobufCodec.unknown(field.descriptor().getFullName() + " is encoded as another type");
            }
            in.skipField(tag);
        } else if (message != null && wireType == WIRETYPE_START_GROUP) {
            scanMessage(message, depth + 1);
        } else if (message != null) {
            int outer = in.pushLimit(in.readRawVarint32());
            scanMessage(message, depth + 1);
            in.checkLastTagWas(0);
            in.popLimit(outer);
        } else if (constants != null && isPacked) {
            int outer = in.pushLimit(in.readRawVarint32());
            while (!in.isAtEnd()) {
                checkConstant(field, constants, in.readEnum());
            }
            in.popLimit(outer);
        } else if (constants != null) {
            checkConstant(field, constants, in.readEnum());
        } else {
            in.skipField(tag);
        }
    }

    private void checkConstant(Field field, Constants constants, int number) {
        if (!schema.acceptsUnknown && !constants.isDeclaredOrReserved(number)) {
            throw ProtobufCodec.unknown(field.descriptor().getFullName() + " has a value of "
                    + constants.descriptor().getFullName());
        }
        for (Constant constant : constants.later()) {
            if (constant.number() == number && constant.since() > version) {
                throw tooNew("the constant " + constant.name(), constant.since());
            }
        }
    }

    /** Scans the message in an {@code Any}, whose two fields may come in either order. */
    private void scanPacked(Bytes any, int depth) throws IOException {
        CodedInputStream fields = CodedInputStream.newInstance(any.array(), any.offset(), any.length());
        String url = "";
        Bytes value = Bytes.EMPTY;
        for (int tag; (tag = fields.readTag()) != 0; ) {
            if (tag == TYPE_URL_TAG) {
                url = fields.readString();
            } else if (tag == VALUE_TAG) {
                int length = fields.readRawVarint32();
                value = any.slice(fields.getTotalBytesRead(), length);
                fields.skipRawBytes(length);
            } else {
                fields.skipField(tag);
            }
        }
        String name = url.substring(url.lastIndexOf('/') + 1);
        MessageType type = schema.type(name);
        if (type != null) {
            ProtobufScan inner = new ProtobufScan(schema, value, version, sorts);
            inner.scanMessage(type, depth + 1);
            inner.in.checkLastTagWas(0);
        } else if (!schema.acceptsUnknown && !(url.isEmpty() && value.length() == 0)) {
            throw new IllegalArgumentException("an Any holds "
                    + (TYPE_NAME.matcher(name).matches() ? "the type " + name + ", which" : "a type that")
                    + " the codec of this release does not know. Pass its descriptor to allowInAny, on every member and"
                    + " client. See docs/guide/json.md#protocol-buffers");
        }
    }

    private static PaxosException.NotExecuted tooNew(String element, int since) {
        return new PaxosException.NotExecuted(element + " needs version " + since + " of the application");
    }
}
