package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.SettableAnyProperty;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.ValueInstantiator;
import tools.jackson.databind.deser.impl.UnwrappedPropertyHandler;
import tools.jackson.databind.deser.std.NullifyingDeserializer;
import tools.jackson.databind.deser.std.StdConvertingDeserializer;
import tools.jackson.databind.introspect.AnnotatedMember;

/**
 * Reads a class with {@code @JsonUnwrapped} as Jackson 2 does: each field that the class does not have goes to its
 * {@code @JsonAnySetter} and to every unwrapped value, and none is reported as unknown. Jackson 3 has this behaviour
 * for a class with such a setter, and for the names that no {@link UnwrappedDeserializer} claims.
 */
final class UnwrappedModifier extends ValueDeserializerModifier {
    private static final long serialVersionUID = 1;

    @Override
    public BeanDeserializerBuilder updateBuilder(
            DeserializationConfig config, BeanDescription.Supplier bean, BeanDeserializerBuilder builder) {
        List<SettableBeanProperty> properties = new ArrayList<>();
        builder.getProperties().forEachRemaining(properties::add);
        for (SettableBeanProperty property : properties) {
            AnnotatedMember member = property.getMember();
            if (member == null) {
                continue;
            }
            JsonUnwrapped annotation = member.getAnnotation(JsonUnwrapped.class);
            if (config.getAnnotationIntrospector().findUnwrappingNameTransformer(config, member) != null) {
                replace(config, builder, property);
                if (builder.getAnySetter() == null) {
                    builder.setAnySetter(new DiscardingSetter(config.constructType(Object.class)));
                }
            } else if (annotation != null
                    && annotation.enabled()
                    && UnwrappedTypes.isBeanWithJsonValue(config, property.getType())) {
                builder.setIgnoreUnknownProperties(true);
            }
        }
        return builder;
    }

    private static void replace(
            DeserializationConfig config, BeanDeserializerBuilder builder, SettableBeanProperty property) {
        SettableBeanProperty replacement = property.withValueDeserializer(new Placeholder(property));
        if (property.isCreatorProperty()) {
            // Jackson would read a field with the parameter's name, and then discard its value.
            replacement = replacement.withName(UnwrappedPropertyHandler.creatorParamName(property.getCreatorIndex()));
            builder.removeProperty(property.getFullName());
            builder.getValueInstantiator().getFromObjectArguments(config)[property.getCreatorIndex()] = replacement;
        }
        builder.addOrReplaceProperty(replacement, true);
    }

    /** Stands for the deserializer of an unwrapped value until there is a context in which to find it. */
    private static final class Placeholder extends ValueDeserializer<Object> {
        private final SettableBeanProperty original;

        Placeholder(SettableBeanProperty original) {
            this.original = original;
        }

        @Override
        public ValueDeserializer<?> createContextual(DeserializationContext context, BeanProperty property) {
            return new UnwrappedDeserializer(
                    context.handlePrimaryContextualization(find(context), property, original.getType()),
                    ownName(),
                    decoy(context));
        }

        private ValueDeserializer<?> decoy(DeserializationContext context) {
            JavaType type = context.constructType(Object.class);
            BeanDeserializerBuilder decoy =
                    new BeanDeserializerBuilder(context, context.lazyIntrospectBeanDescription(type));
            decoy.setValueInstantiator(new ValueInstantiator.Base(type));
            decoy.addProperty(original.withSimpleName(UnwrappedPropertyHandler.JSON_UNWRAPPED_NAME_PREFIX));
            return decoy.build();
        }

        private ValueDeserializer<?> find(DeserializationContext context) {
            if (original.hasValueDeserializer()) {
                return original.getValueDeserializer();
            }
            Object converter = context.getAnnotationIntrospector()
                    .findDeserializationConverter(context.getConfig(), original.getMember());
            return converter == null
                    ? context.findNonContextualValueDeserializer(original.getType())
                    : new StdConvertingDeserializer<>(context.converterInstance(original.getMember(), converter));
        }

        /** {@return the name of a constructor's parameter; null if it has none, or if the property is a field} */
        private @Nullable String ownName() {
            if (!original.isCreatorProperty()) {
                return null;
            } else if (!original.getName().startsWith(UnwrappedPropertyHandler.JSON_UNWRAPPED_NAME_PREFIX)) {
                return original.getName();
            }
            RecordComponent[] components =
                    original.getMember().getDeclaringClass().getRecordComponents();
            int index = original.getCreatorIndex();
            return components != null && index < components.length ? components[index].getName() : null;
        }

        @Override
        public Object deserialize(JsonParser in, DeserializationContext context) {
            return context.reportBadDefinition(original.getType(), "an unwrapped value cannot contain its owner");
        }
    }

    private static final class DiscardingSetter extends SettableAnyProperty {
        DiscardingSetter(JavaType type) {
            super(new BeanProperty.Bogus(), null, type, null, NullifyingDeserializer.instance, null);
        }

        @Override
        public SettableAnyProperty withValueDeserializer(ValueDeserializer<Object> deserializer) {
            return this;
        }

        @Override
        public void fixAccess(DeserializationConfig config) {}

        @Override
        protected void _set(DeserializationContext context, Object bean, Object name, @Nullable Object value) {}
    }
}
