package dev.multipaxos.sql.text;

import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.SqlText.Token;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes how deeply SQLite recurses when it compiles a statement, in the levels of an {@link Outline}. SQLite limits
 * each expression to 1,000 levels, but not their sum along a chain of subqueries, views, generated columns, triggers
 * and foreign key actions. A longer chain overflows the native stack, which kills the process.
 *
 * <p>An instance is valid for one version of the schema. Thread-safe.
 */
public final class NestingDepth {
    /** The limit of a statement that can run on a {@link dev.multipaxos.sql.sqlite.LargeStack}. */
    public static final int LEVELS_MAX = 2_000;

    /** The limit of a statement that may have to run on an ordinary thread, whose stack has 1 MiB. */
    public static final int ORDINARY_LEVELS_MAX = 1_100;

    private static final int ACTION_LEVELS = 3; // of a trigger or a foreign key action
    private static final int CACHED_STATEMENTS = 2_048;
    private static final int CACHED_CHARS = 4_096;

    /** A row of {@code sqlite_schema}. */
    public record Definition(String type, String table, String sql) {}

    /** Something that SQLite compiles, and that makes it compile other things on top of its own stack frames. */
    private static final class Node {
        final int levels;
        final Supplier<List<Node>> uses;

        @Nullable
        Iterator<Node> unvisited; // null before the first visit

        int deepestUse;
        int depth; // 0 until all uses are visited, which cuts cycles

        Node(int levels, Supplier<List<Node>> uses) {
            this.levels = levels;
            this.uses = uses;
        }
    }

    private final Map<String, Integer> depths = new ConcurrentHashMap<>(); // by statement

    // This object's monitor guards the following fields. Their keys are the names of tables and views in lower case.
    private final Map<String, List<Definition>> definitions = new HashMap<>();
    private final Map<String, Node> reads = new HashMap<>();
    private final Map<String, Node> writes = new HashMap<>();
    private @Nullable Map<String, List<String>> children;

    public NestingDepth(List<Definition> schema) {
        for (Definition definition : schema) {
            definitions
                    .computeIfAbsent(SqlText.folded(definition.table()), table -> new ArrayList<>())
                    .add(definition);
        }
    }

    /**
     * {@return the depth of the deepest statement in a text}
     *
     * @throws SqlFailure if that depth exceeds a limit
     */
    public int check(String sql, int limit) {
        Integer depth = sql.length() <= CACHED_CHARS ? depths.get(sql) : null;
        if (depth == null) {
            List<Outline> outlines = SqlText.statements(sql).stream()
                    .filter(NestingDepth::isCompiled)
                    .map(Outline::of)
                    .toList();
            depth = depthOf(outlines);
            if (depths.size() >= CACHED_STATEMENTS) {
                depths.clear();
            } else if (sql.length() <= CACHED_CHARS) {
                depths.put(sql, depth);
            }
        }
        if (depth > limit) {
            throw new SqlFailure(
                    Failure.Kind.TOO_LARGE,
                    "the statement nests " + depth + " levels deep, counting the subqueries, views, generated columns,"
                            + " triggers and foreign key actions that it uses. The limit is " + limit + ", because"
                            + " SQLite's stack could overflow: store intermediate results in a table ("
                            + SqlText.shown(sql) + ")");
        }
        return depth;
    }

    /** SQLite compiles a view or trigger only when a statement uses it, so one that is too deep can be dropped. */
    private static boolean isCompiled(SqlText statement) {
        String object = ParsedStatement.word(statement.tokens(), 1);
        return !(object.equals("view") || object.equals("trigger"))
                || !(statement.verb().equals("CREATE") || statement.verb().equals("DROP"));
    }

    /** Searches the longest chain of uses. The search has its own stack, because a chain can have any length. */
    private synchronized int depthOf(List<Outline> statements) {
        Node root = new Node(
                0, () -> statements.stream().map(outline -> node(outline, true)).toList());
        Deque<Node> path = new ArrayDeque<>(List.of(root));
        while (!path.isEmpty()) {
            Node node = path.element();
            if (node.unvisited == null) {
                node.unvisited = node.uses.get().iterator();
            }
            Node used = node.unvisited.hasNext() ? node.unvisited.next() : null;
            if (used == null) {
                node.depth = node.levels + node.deepestUse;
                used = path.pop();
            } else if (used.unvisited == null) {
                path.push(used);
            }
            Node user = path.peek();
            if (user != null) {
                user.deepestUse = Math.max(user.deepestUse, used.depth);
            }
        }
        return root.depth;
    }

    private Node node(Outline statement, boolean usesSchema) {
        return node(statement, new HashMap<>(), new HashMap<>(), usesSchema);
    }

    /** The maps have the named parts of the whole statement, because a part may use one that is defined after it. */
    private Node node(Outline outline, Map<String, List<Node>> parts, Map<String, Node> named, boolean usesSchema) {
        List<Node> uses = new ArrayList<>();
        for (Outline part : outline.parts) {
            Node node = node(part, parts, named, usesSchema);
            List<Node> namesakes = parts.computeIfAbsent(part.name, name -> new ArrayList<>());
            namesakes.add(node);
            named.putIfAbsent(part.name, new Node(0, () -> namesakes));
            uses.add(node);
        }
        return new Node(outline.levels, () -> {
            outline.names.stream().map(named::get).filter(Objects::nonNull).forEach(uses::add);
            if (usesSchema) {
                outline.names.stream().filter(definitions::containsKey).forEach(name -> uses.add(read(name)));
                if (outline.names.contains("table_list") || outline.names.contains("pragma_table_list")) {
                    // This pragma compiles every view, to count its columns.
                    definitions.keySet().stream()
                            .filter(name -> !statements(name, "view").isEmpty())
                            .forEach(name -> uses.add(read(name)));
                }
                outline.written.stream().filter(definitions::containsKey).forEach(name -> uses.add(write(name)));
            }
            return uses;
        });
    }

    /** {@return the query of a view, or the generated columns of a table} */
    private Node read(String table) {
        return reads.computeIfAbsent(
                table,
                name -> new Node(0, () -> {
                    List<Node> uses = nodes(name, "view", true);
                    uses.addAll(nodes(name, "table", false));
                    return uses;
                }));
    }

    /** {@return the triggers and foreign key actions of a table or view} */
    private Node write(String table) {
        return writes.computeIfAbsent(
                table,
                name -> new Node(ACTION_LEVELS, () -> {
                    List<Node> uses = nodes(name, "trigger", true);
                    children().getOrDefault(name, List.of()).forEach(child -> uses.add(write(child)));
                    return uses;
                }));
    }

    private List<Node> nodes(String table, String type, boolean usesSchema) {
        List<Node> nodes = new ArrayList<>();
        statements(table, type).forEach(statement -> nodes.add(node(Outline.of(statement), usesSchema)));
        return nodes;
    }

    private List<SqlText> statements(String table, String type) {
        return definitions.getOrDefault(table, List.of()).stream()
                .filter(definition -> definition.type().equals(type))
                .flatMap(definition -> SqlText.statements(definition.sql()).stream())
                .toList();
    }

    /** {@return for each table, the tables that reference it and have a foreign key action} */
    private Map<String, List<String>> children() {
        if (children == null) {
            children = new HashMap<>();
            for (String child : definitions.keySet()) {
                for (SqlText table : statements(child, "table")) {
                    List<Token> tokens = table.has("CASCADE") || table.has("SET") ? table.tokens() : List.of();
                    for (int i = 1; i < tokens.size(); i++) {
                        if (tokens.get(i - 1).is("REFERENCES")) {
                            children.computeIfAbsent(ParsedStatement.word(tokens, i), parent -> new ArrayList<>())
                                    .add(child);
                        }
                    }
                }
            }
        }
        return children;
    }
}
