package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DatabindContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.jsontype.TypeIdResolver;

/** Keeps the names that the classes of {@code JsonNode} have in Jackson 2, where a type id is the name of a class. */
final class TreeClassNames implements TypeIdResolver {
    private static final String STORED = "com.fasterxml.jackson.databind.";
    private static final String ACTUAL = "tools.jackson.databind.";

    private final TypeIdResolver classNames;
    private final JavaType baseType;

    TreeClassNames(TypeIdResolver classNames, JavaType baseType) {
        this.classNames = classNames;
        this.baseType = baseType;
    }

    private @Nullable String stored(@Nullable String id) {
        return id != null && isTree(id, ACTUAL) ? id.replace(ACTUAL, STORED).replace(".StringNode", ".TextNode") : id;
    }

    /** A name that starts with a dot is relative to the package of the base type. */
    private boolean isTree(String id, String prefix) {
        return id.startsWith(".")
                ? baseType.isTypeOrSubTypeOf(JsonNode.class)
                : id.contains(prefix + "node.") || id.contains(prefix + "JsonNode");
    }

    @Override
    public JavaType typeFromId(DatabindContext context, String id) {
        return classNames.typeFromId(
                context, isTree(id, STORED) ? id.replace(STORED, ACTUAL).replace(".TextNode", ".StringNode") : id);
    }

    @Override
    public @Nullable String idFromValue(DatabindContext context, Object value) {
        return stored(classNames.idFromValue(context, value));
    }

    @Override
    public @Nullable String idFromValueAndType(DatabindContext context, @Nullable Object value, Class<?> type) {
        return stored(classNames.idFromValueAndType(context, value, type));
    }

    @Override
    public @Nullable String idFromBaseType(DatabindContext context) {
        return stored(classNames.idFromBaseType(context));
    }

    @Override
    public void init(JavaType type) {
        classNames.init(type);
    }

    @Override
    public String getDescForKnownTypeIds() {
        return classNames.getDescForKnownTypeIds();
    }

    @Override
    public JsonTypeInfo.Id getMechanism() {
        return classNames.getMechanism();
    }
}
