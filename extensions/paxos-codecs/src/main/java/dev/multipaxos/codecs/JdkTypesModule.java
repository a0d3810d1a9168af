package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.Nulls;
import java.nio.file.Path;
import java.text.DateFormat;
import java.time.Month;
import java.time.Year;
import java.time.format.DateTimeFormatter;
import java.util.Date;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.deser.Deserializers;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.jdk.AtomicReferenceDeserializer;
import tools.jackson.databind.deser.jdk.EnumDeserializer;
import tools.jackson.databind.deser.jdk.EnumSetDeserializer;
import tools.jackson.databind.deser.jdk.JDKFromStringDeserializer;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.ext.javatime.ser.YearSerializer;
import tools.jackson.databind.jsontype.TypeDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.Serializers;
import tools.jackson.databind.ser.jdk.DateTimeSerializerBase;
import tools.jackson.databind.ser.jdk.EnumSerializer;
import tools.jackson.databind.ser.std.ToStringSerializer;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.ReferenceType;
import tools.jackson.databind.util.EnumResolver;

/** Keeps the stored form of the JDK's types for which Jackson 3 has another form and no setting. */
final class JdkTypesModule extends SimpleModule {
    private static final long serialVersionUID = 1;

    JdkTypesModule() {
        super("multipaxos-jdk-types");
    }

    @Override
    public void setupModule(SetupContext context) {
        context.addSerializers(new Writers());
        context.addDeserializers(new Readers());
        context.addDeserializerModifier(new Adjustments());
        context.addSerializers(new NestedArraySerializer.Provider());
    }

    private static final class Writers implements Serializers {
        @Override
        public @Nullable ValueSerializer<?> findSerializer(
                SerializationConfig config,
                JavaType type,
                BeanDescription.Supplier bean,
                JsonFormat.@Nullable Value overrides) {
            if (type.hasRawClass(Year.class)) {
                return new YearAsText();
            } else if (type.hasRawClass(Locale.class)) { // Jackson would write a language tag.
                return new ToStringSerializer(Locale.class);
            } else if (type.getRawClass().getName().equals("java.sql.Date")) { // The module java.sql is optional.
                return new SqlDateSerializer(null, null);
            }
            return null;
        }

        @Override
        public @Nullable ValueSerializer<?> findEnumSerializer(
                SerializationConfig config,
                JavaType type,
                BeanDescription.Supplier bean,
                JsonFormat.@Nullable Value overrides) {
            return type.hasRawClass(Month.class) // Jackson would write a number.
                    ? EnumSerializer.construct(Month.class, config, bean.get(), bean.findExpectedFormat(Month.class))
                    : null;
        }
    }

    private static final class Readers implements Deserializers {
        @Override
        public @Nullable ValueDeserializer<?> findBeanDeserializer(
                JavaType type, DeserializationConfig config, BeanDescription.Supplier bean) {
            return type.hasRawClass(Locale.class) ? new LocaleDeserializer() : null;
        }

        @Override
        public @Nullable ValueDeserializer<?> findReferenceDeserializer(
                ReferenceType type,
                DeserializationConfig config,
                BeanDescription.Supplier bean,
                @Nullable TypeDeserializer contentTypes,
                @Nullable ValueDeserializer<?> content) {
            return type.hasRawClass(AtomicReference.class) ? new NullIfMissing(type, contentTypes, content) : null;
        }

        @Override
        public @Nullable ValueDeserializer<?> findEnumDeserializer(
                JavaType type, DeserializationConfig config, BeanDescription.Supplier bean) {
            if (!type.hasRawClass(Month.class)) {
                return null;
            }
            return new EnumDeserializer(
                    EnumResolver.constructFor(config, bean.getClassInfo()),
                    config.isEnabled(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS),
                    null,
                    EnumResolver.constructUsingToString(config, bean.getClassInfo()));
        }

        @Override
        public boolean hasDeserializerFor(DeserializationConfig config, Class<?> type) {
            return type == Month.class || type == Locale.class || type == AtomicReference.class;
        }
    }

    private static final class Adjustments extends ValueDeserializerModifier {
        private static final long serialVersionUID = 1;

        @Override
        public ValueDeserializer<?> modifyDeserializer(
                DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> deserializer) {
            return bean.getBeanClass() == Path.class && deserializer instanceof JDKFromStringDeserializer
                    ? new ExactPath(deserializer)
                    : deserializer;
        }

        @Override
        public ValueDeserializer<?> modifyCollectionDeserializer(
                DeserializationConfig config,
                CollectionType type,
                BeanDescription.Supplier bean,
                ValueDeserializer<?> deserializer) {
            return deserializer.getClass() == EnumSetDeserializer.class
                    ? new SkipNulls(type.getContentType())
                    : deserializer;
        }
    }

    /** Reads a path that is not a URI as it is. Jackson would trim it, and read an empty one as null. */
    private static final class ExactPath extends DelegatingDeserializer {
        ExactPath(ValueDeserializer<?> uris) {
            super(uris);
        }

        @Override
        protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> uris) {
            return new ExactPath(uris);
        }

        @Override
        public Object deserialize(JsonParser in, DeserializationContext context) {
            if (!in.hasToken(JsonToken.VALUE_STRING)) {
                return context.handleUnexpectedToken(Path.class, in);
            }
            return in.getString().contains(":") ? super.deserialize(in, context) : Path.of(in.getString());
        }

        @Override
        public Object deserializeWithType(JsonParser in, DeserializationContext context, TypeDeserializer types) {
            return types.deserializeTypedFromScalar(in, context);
        }
    }

    /** Skips a null in an {@code EnumSet}, unless the field says otherwise. Jackson would fail. */
    private static final class SkipNulls extends EnumSetDeserializer {
        SkipNulls(JavaType enumType) {
            super(enumType, null);
        }

        @Override
        protected Nulls findContentNullStyle(DeserializationContext context, @Nullable BeanProperty property) {
            Nulls style = super.findContentNullStyle(context, property);
            return style == null || style == Nulls.DEFAULT ? Nulls.SKIP : style;
        }
    }

    /** Writes a string, unless the field has a numeric format. Jackson would write a number. */
    private static final class YearAsText extends YearSerializer {
        YearAsText() {}

        private YearAsText(YearAsText base, @Nullable DateTimeFormatter format, @Nullable Boolean asNumber) {
            super(base, format, asNumber);
        }

        @Override
        protected YearSerializer withFormat(
                @Nullable DateTimeFormatter format, @Nullable Boolean asNumber, JsonFormat.Shape shape) {
            return new YearAsText(this, format, asNumber);
        }

        @Override
        protected boolean useTimestampFromGlobalDefaults(SerializationContext context) {
            return context.isEnabled(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS);
        }
    }

    /** Passes null to a constructor for a missing {@code AtomicReference}. Jackson would pass an empty reference. */
    private static final class NullIfMissing extends AtomicReferenceDeserializer {
        NullIfMissing(JavaType type, @Nullable TypeDeserializer contentTypes, @Nullable ValueDeserializer<?> content) {
            super(type, null, contentTypes, content);
        }

        @Override
        public AtomicReferenceDeserializer withResolved(
                @Nullable TypeDeserializer contentTypes, ValueDeserializer<?> content) {
            return new NullIfMissing(_fullType, contentTypes, content);
        }

        @Override
        public @Nullable Object getAbsentValue(DeserializationContext context) {
            return null;
        }
    }

    /** Writes only the day, unless the field has a format. Jackson would add the time. */
    @SuppressWarnings("JavaUtilDate")
    private static final class SqlDateSerializer extends DateTimeSerializerBase<Date> {
        SqlDateSerializer(@Nullable Boolean asTimestamp, @Nullable DateFormat format) {
            super(Date.class, asTimestamp, format);
        }

        @Override
        public SqlDateSerializer withFormat(@Nullable Boolean asTimestamp, @Nullable DateFormat format) {
            return new SqlDateSerializer(asTimestamp, format);
        }

        @Override
        protected long _timestamp(Date date) {
            return date.getTime();
        }

        @Override
        public void serialize(Date date, JsonGenerator out, SerializationContext context) {
            if (_asTimestamp(context)) {
                out.writeNumber(date.getTime());
            } else if (_customFormat == null) {
                out.writeString(date.toString());
            } else {
                _serializeAsString(date, out, context);
            }
        }
    }
}
