package dev.multipaxos.codecs;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.bean.BeanAsArrayBuilderDeserializer;
import tools.jackson.databind.deser.bean.BeanAsArrayDeserializer;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.std.DelegatingDeserializer;

/**
 * Ignores the extra elements of an object in the shape {@code ARRAY} if it is created by a constructor, as Jackson 2
 * does. Such elements are written for a derived property, or by an earlier version of the class.
 */
final class ArrayShapeModifier extends ValueDeserializerModifier {
    private static final long serialVersionUID = 1;

    @Override
    public ValueDeserializer<?> modifyDeserializer(
            DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> deserializer) {
        return deserializer instanceof BeanDeserializerBase fields
                        && fields.getValueInstantiator().canCreateFromObjectWith()
                ? new UntilShapeIsKnown(deserializer)
                : deserializer;
    }

    /** Removes itself in the context of a field, whose annotation can set the shape. */
    private static final class UntilShapeIsKnown extends DelegatingDeserializer {
        UntilShapeIsKnown(ValueDeserializer<?> delegate) {
            super(delegate);
        }

        @Override
        protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> delegate) {
            return new UntilShapeIsKnown(delegate);
        }

        @Override
        public ValueDeserializer<?> createContextual(DeserializationContext context, @Nullable BeanProperty property) {
            ValueDeserializer<?> shaped = _delegatee.createContextual(context, property);
            return shaped instanceof BeanAsArrayDeserializer || shaped instanceof BeanAsArrayBuilderDeserializer
                    ? ((BeanDeserializerBase) shaped).withIgnoreAllUnknown(true)
                    : shaped;
        }
    }
}
