package dev.multipaxos.codecs;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.Empty;
import com.google.protobuf.FieldMask;
import com.google.protobuf.StringValue;
import com.google.protobuf.Struct;
import com.google.protobuf.Timestamp;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The message types that a codec knows, as tables for {@link ProtobufScan}. Descriptors would be too slow for each
 * field of each command. Nothing changes after the constructor has returned.
 */
final class ProtobufSchema {
    private static final String ANY = "google.protobuf.Any";

    /** A message type. */
    static final class MessageType {
        final Descriptor descriptor;
        final int since;
        final boolean isAny;
        private final int[] numbers; // ascending
        private final Field[] fields; // in the order of the numbers

        private MessageType(Descriptor descriptor, int since) {
            this.descriptor = descriptor;
            this.since = since;
            this.isAny = descriptor.getFullName().equals(ANY);
            this.numbers = descriptor.getFields().stream()
                    .mapToInt(FieldDescriptor::getNumber)
                    .sorted()
                    .toArray();
            this.fields = new Field[numbers.length];
        }

        @Nullable
        Field field(int number) {
            // Most messages number their fields from 1, without gaps.
            int index = number <= numbers.length && numbers[number - 1] == number
                    ? number - 1
                    : Arrays.binarySearch(numbers, number);
            return index < 0 ? null : fields[index];
        }
    }

    /**
     * A field of a message type.
     *
     * @param wireType the wire type of a single value
     * @param message the type of the values; null unless they are messages or entries of a map
     * @param constants the type of the values; null unless they are enum values
     */
    record Field(
            FieldDescriptor descriptor,
            int since,
            int wireType,
            boolean isPackable,
            boolean isMap,
            @Nullable MessageType message,
            @Nullable Constants constants) {}

    /**
     * An enum type.
     *
     * @param later the values that a later version has added
     */
    record Constants(EnumDescriptor descriptor, List<Constant> later) {
        boolean isDeclaredOrReserved(int number) {
            return descriptor.findValueByNumber(number) != null
                    || descriptor.toProto().getReservedRangeList().stream()
                            .anyMatch(range -> range.getStart() <= number && number <= range.getEnd());
        }
    }

    record Constant(String name, int number, int since) {}

    final MessageType root;
    final boolean acceptsUnknown;
    private final Map<String, MessageType> types = new HashMap<>();
    private final Set<FileDescriptor> files = new HashSet<>();
    private final Map<String, Integer> versions;
    private final Set<String> usedNames = new HashSet<>(); // the keys of versions that the schema has
    private final String packagePrefix;

    ProtobufSchema(Descriptor message, Protobuf.Options options) {
        this.acceptsUnknown = options.acceptsUnknown;
        this.versions = Map.copyOf(options.versions);
        this.packagePrefix = message.getFile().getPackage() + ".";
        this.root = add(message);
        add(message.getFile());
        options.packedTypes.forEach(type -> add(type.getFile()));
        if (types.containsKey(ANY)) {
            List.of(
                            Struct.getDescriptor(),
                            Timestamp.getDescriptor(),
                            Duration.getDescriptor(),
                            FieldMask.getDescriptor(),
                            Empty.getDescriptor(),
                            StringValue.getDescriptor())
                    .forEach(type -> add(type.getFile()));
        }
        List<String> missing = options.versions.keySet().stream()
                .filter(name -> !usedNames.contains(name))
                .toList();
        if (!missing.isEmpty()) {
            throw new IllegalArgumentException("since names " + missing + ", but the schema of " + message.getFullName()
                    + " has no such field, enum value or message type. Use the names of the .proto file, as in"
                    + " Order.unit_price");
        }
    }

    /** {@return the type with a full name; null if the codec does not know it} */
    @Nullable
    MessageType type(String name) {
        return types.get(name);
    }

    private void add(FileDescriptor file) {
        if (files.add(file)) {
            file.getMessageTypes().forEach(this::add);
            file.getDependencies().forEach(this::add);
        }
    }

    private MessageType add(Descriptor message) {
        MessageType known = types.get(message.getFullName());
        if (known != null) {
            return known;
        }
        MessageType type = new MessageType(message, since(message.getFullName()));
        types.put(message.getFullName(), type); // A field may lead back to this type.
        for (FieldDescriptor field : message.getFields()) {
            FieldDescriptor.JavaType kind = field.getJavaType();
            type.fields[Arrays.binarySearch(type.numbers, field.getNumber())] = new Field(
                    field,
                    since(field.getFullName()),
                    field.getLiteType().getWireType(),
                    field.isPackable(),
                    field.isMapField(),
                    kind == FieldDescriptor.JavaType.MESSAGE ? add(field.getMessageType()) : null,
                    kind == FieldDescriptor.JavaType.ENUM ? constants(field.getEnumType()) : null);
        }
        message.getNestedTypes().forEach(this::add);
        return type;
    }

    private Constants constants(EnumDescriptor type) {
        List<Constant> later = new ArrayList<>();
        for (EnumValueDescriptor value : type.getValues()) {
            int since = since(value.getFullName());
            if (since > 0) {
                later.add(new Constant(value.getFullName(), value.getNumber(), since));
            }
        }
        return new Constants(type, later);
    }

    private int since(String fullName) {
        int since = declared(fullName);
        return fullName.startsWith(packagePrefix)
                ? Math.max(since, declared(fullName.substring(packagePrefix.length())))
                : since;
    }

    private int declared(String name) {
        Integer version = versions.get(name);
        if (version == null) {
            return 0;
        }
        usedNames.add(name);
        return version;
    }
}
