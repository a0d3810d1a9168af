package dev.multipaxos.codecs;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.std.StdDelegatingSerializer;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.util.Converter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;

/** Writes the elements of a set in the order of their JSON text, because iteration order differs between JVMs. */
final class SetSorter extends BeanSerializerModifier {
    private static final long serialVersionUID = 1;

    private final ObjectMapper mapper;

    SetSorter(ObjectMapper mapper) {
        this.mapper = mapper;
    }

    @Override
    public JsonSerializer<?> modifyCollectionSerializer(
            SerializationConfig config, CollectionType type, BeanDescription bean, JsonSerializer<?> serializer) {
        return type.isTypeOrSubTypeOf(Set.class)
                ? new StdDelegatingSerializer(new ListConverter(mapper, type))
                : serializer;
    }

    private record ListConverter(ObjectMapper mapper, JavaType type) implements Converter<Set<?>, List<?>> {
        @Override
        public List<?> convert(Set<?> set) {
            ObjectWriter writer = mapper.writerFor(type.getContentType());
            IdentityHashMap<Object, String> texts = new IdentityHashMap<>();
            List<Object> elements = new ArrayList<>(set);
            for (Object element : elements) {
                try {
                    texts.put(element, writer.writeValueAsString(element));
                } catch (JsonProcessingException e) {
                    throw new UncheckedIOException(e);
                }
            }
            elements.sort(Comparator.comparing(texts::get));
            return elements;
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
