package dev.multipaxos.testkit.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks that the methods, commands and flags that the library's messages name exist. */
class AdviceTest {

    private static final Pattern LIBRARY =
            Pattern.compile("paxos-(core|storage|transport-netty|ranges|sql|locks|tools|rocksdb|settings)\\W");
    private static final Pattern COMMENT_OR_TEXT =
            Pattern.compile("//.*|/\\*(?s:.*?)\\*/|'\\\\?.'|\"((?:[^\"\\\\\n]++|\\\\.)*+)\"");
    private static final Pattern JOINT = Pattern.compile("(?<!\\\\)\"\\s*\\+\\s*\"");

    /** The methods of other libraries that messages name. */
    private static final Set<String> FOREIGN_METHODS = Set.of("setParanoidChecks", "setIndexType");

    private static final Map<Path, String> SOURCES = new TreeMap<>();

    /** The string literals of each source. Concatenated literals count as one. */
    private static final Map<Path, List<String>> STRINGS = new TreeMap<>();

    @BeforeAll
    static void readSources() throws IOException {
        for (Path file : Page.files(".java")) {
            if (Page.isMainSource(file) && LIBRARY.matcher(file.toString()).find()) {
                String source = Files.readString(file);
                SOURCES.put(file, source);
                STRINGS.put(
                        file,
                        COMMENT_OR_TEXT
                                .matcher(JOINT.matcher(source).replaceAll(""))
                                .results()
                                .map(token -> token.group(1))
                                .filter(Objects::nonNull)
                                .toList());
            }
        }
    }

    @Test
    void every_method_in_a_message_is_public() {
        Set<String> declared = declared("(?:public|default|^    static|^    [A-Za-z<>]+) [^=;(]*?(\\w+)\\(", "");
        assertThat(named(
                        "(?<![\\w@])(with[A-Z]\\w+|[a-z]+[A-Z]\\w*(?=\\()|[a-z]+(?=\\(…))",
                        "paxos-",
                        declared::contains))
                .allMatch(found -> FOREIGN_METHODS.contains(found.name()));
    }

    @Test
    void every_flag_in_a_message_is_a_flag_of_the_paxos_command() {
        Set<String> declared =
                declared("(?:names = (?:\\{\"-\\w\", )?\"--|String [A-Z_]+ = \")([a-z-]+)\"", "paxos-tools");
        assertThat(named("(?<![\\w-])--([a-z][a-z-]+)", "paxos-", declared::contains))
                .isEmpty();
    }

    @Test
    void every_command_in_a_message_is_a_paxos_command() {
        Set<String> declared = declared("\\bname = \"([a-z-]+)\"", "paxos-tools");
        assertThat(named("(?:['`]|with |[Rr]un )paxos ([a-z][a-z-]+)", "paxos-", declared::contains))
                .isEmpty();
    }

    /** Nodes and hosts share the runtime, so both of them can receive its advice. */
    @Test
    void the_runtime_names_no_builder_option_that_only_nodes_have() {
        Set<String> onlyOfNodes = options(PaxosNode.Builder.class);
        onlyOfNodes.removeAll(options(PaxosHost.Builder.class));
        assertThat(named("(\\w+)\\((?!s\\))", "runtime", name -> !onlyOfNodes.contains(name)))
                .isEmpty();
    }

    private static Set<String> options(Class<?> builder) {
        return Stream.of(builder.getMethods())
                .map(method -> method.getName())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private record Mention(String name, Path file) {}

    /** {@return the names that a pattern finds in the sources whose paths contain a text} */
    private static Set<String> declared(String pattern, String path) {
        Pattern declaration = Pattern.compile(pattern, Pattern.MULTILINE);
        return SOURCES.entrySet().stream()
                .filter(source -> source.getKey().toString().contains(path))
                .flatMap(source -> declaration.matcher(source.getValue()).results())
                .map(found -> found.group(1))
                .collect(Collectors.toSet());
    }

    /** {@return the unknown names that a pattern finds in the strings of the sources whose paths contain a text} */
    private static List<Mention> named(String pattern, String path, Predicate<String> isKnown) {
        Pattern name = Pattern.compile(pattern);
        List<Mention> mentions = new ArrayList<>();
        STRINGS.forEach((file, strings) -> {
            if (file.toString().contains(path)) {
                strings.stream()
                        .flatMap(text -> name.matcher(text).results())
                        .forEach(found -> mentions.add(new Mention(found.group(1), file)));
            }
        });
        assertThat(mentions).as("the matches of %s", pattern).isNotEmpty();
        return mentions.stream().filter(found -> !isKnown.test(found.name())).toList();
    }
}
