package dev.multipaxos.codecs;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.std.StdConvertingSerializer;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.TypeFactory;
import tools.jackson.databind.util.Converter;

/** Writes the elements of a set in the order of their JSON text, because iteration order differs between JVMs. */
final class SetSorter extends ValueSerializerModifier {
    private static final long serialVersionUID = 1;

    private final transient Supplier<ObjectMapper> mapper;

    SetSorter(Supplier<ObjectMapper> mapper) {
        this.mapper = mapper;
    }

    @Override
    public ValueSerializer<?> modifyCollectionSerializer(
            SerializationConfig config,
            CollectionType type,
            BeanDescription.Supplier bean,
            ValueSerializer<?> serializer) {
        return type.isTypeOrSubTypeOf(Set.class)
                ? new StdConvertingSerializer(new ListConverter(mapper.get(), type))
                : serializer;
    }

    private record Written(@Nullable Object element, String text) {}

    private record ListConverter(ObjectMapper mapper, JavaType type) implements Converter<Set<?>, List<?>> {
        @Override
        public List<?> convert(DeserializationContext context, Set<?> set) {
            throw new UnsupportedOperationException("sets are sorted only when they are written");
        }

        @Override
        public List<?> convert(SerializationContext context, Set<?> set) {
            ObjectWriter writer = mapper.writerFor(type.getContentType());
            Written[] elements = set.stream()
                    .map(element -> new Written(element, writer.writeValueAsString(element)))
                    .toArray(Written[]::new);
            Arrays.sort(elements, (one, other) -> one.text().compareTo(other.text()));
            // A type id can name the class of this list, so that class is part of the stored format.
            return Arrays.stream(elements).map(Written::element).collect(Collectors.toCollection(ArrayList::new));
        }

        @Override
        public JavaType getInputType(TypeFactory types) {
            return type;
        }

        @Override
        public JavaType getOutputType(TypeFactory types) {
            return types.constructCollectionType(List.class, type.getContentType());
        }
    }
}
