package dev.multipaxos.codecs;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.impl.UnwrappedPropertyHandler;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.util.NameTransformer;
import tools.jackson.databind.util.TokenBuffer;

/** Reads a value with {@code @JsonUnwrapped} from the fields that its owner does not have. */
final class UnwrappedDeserializer extends DelegatingDeserializer {
    /** The name under which a constructor's parameter is stored if it is not flattened; otherwise null. */
    private final @Nullable String ownName;

    /** See {@link #getDelegatee}. */
    private final ValueDeserializer<?> decoy;

    private final boolean isFlat;
    private final boolean mayBeNested;

    UnwrappedDeserializer(ValueDeserializer<?> delegate, @Nullable String ownName, ValueDeserializer<?> decoy) {
        this(delegate, ownName, decoy, false);
    }

    private UnwrappedDeserializer(
            ValueDeserializer<?> delegate, @Nullable String ownName, ValueDeserializer<?> decoy, boolean isFlat) {
        super(delegate);
        this.ownName = ownName;
        this.decoy = decoy;
        this.isFlat = isFlat;
        Collection<Object> fields = Objects.requireNonNullElse(delegate.getKnownPropertyNames(), List.of());
        this.mayBeNested =
                ownName != null && fields.stream().map(String::valueOf).noneMatch(this::isOwnName);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> delegate) {
        return new UnwrappedDeserializer(delegate, ownName, decoy, isFlat);
    }

    @Override
    public ValueDeserializer<Object> unwrappingDeserializer(DeserializationContext context, NameTransformer names) {
        ValueDeserializer<?> flat = _delegatee.unwrappingDeserializer(context, names);
        if (!flat.equals(_delegatee)) {
            return new UnwrappedDeserializer(flat, ownName, decoy, true);
        }
        // Jackson offers the owner's other fields only to a new instance, and a parameter must find itself in them.
        return ownName == null ? this : new UnwrappedDeserializer(_delegatee, ownName, decoy, isFlat);
    }

    /** Claims only a name that does not occur, because Jackson would take the empty set to mean all names. */
    @Override
    public void collectAllPropertyNamesTo(Set<String> names) {
        names.add(UnwrappedPropertyHandler.JSON_UNWRAPPED_NAME_PREFIX);
    }

    /** Returns a deserializer with that one name, because Jackson 3.1 asks the delegate for the names. */
    @Override
    public ValueDeserializer<?> getDelegatee() {
        return decoy;
    }

    @Override
    public boolean hasAnySetter() {
        return false;
    }

    @Override
    public @Nullable Object deserialize(JsonParser in, DeserializationContext context) {
        if (ownName != null && !isFlat) {
            if (!skipToOwnField(in)) {
                return getAbsentValue(context);
            }
            return in.hasToken(JsonToken.VALUE_NULL) ? getNullValue(context) : super.deserialize(in, context);
        } else if (!mayBeNested) {
            return super.deserialize(in, context);
        }
        TokenBuffer fields = context.bufferAsCopyOfValue(in);
        try (JsonParser search = fields.asParserOnFirstToken(context);
                JsonParser again = fields.asParserOnFirstToken(context)) {
            // Jackson 2 used such a value if no other parameter was missing, and otherwise lost it.
            if (skipToOwnField(search)
                    && (search.isExpectedStartObjectToken() || search.hasToken(JsonToken.VALUE_NULL))) {
                return context.reportInputMismatch(
                        this,
                        "the field %s was stored without @JsonUnwrapped. To read both forms, give its class a"
                                + " @JsonCreator with an unwrapped parameter, and another one with @JsonAlias(\"%s\")",
                        ownName,
                        ownName);
            }
            return super.deserialize(again, context);
        }
    }

    private boolean skipToOwnField(JsonParser in) {
        for (String name = in.nextName(); name != null; name = in.nextName()) {
            in.nextToken();
            if (isOwnName(name)) {
                return true;
            }
            in.skipChildren();
        }
        return false;
    }

    /** Ignores case and separators, because Jackson does not apply a naming strategy to such a parameter. */
    private boolean isOwnName(String name) {
        return ownName != null && withoutSeparators(name).equalsIgnoreCase(withoutSeparators(ownName));
    }

    private static String withoutSeparators(String name) {
        return name.replace("_", "").replace("-", "").replace(".", "");
    }
}
