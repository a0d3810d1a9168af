package dev.multipaxos.testkit.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the configuration page has exactly one row for each setting, and that the row shows the same default as
 * the code.
 */
class ConfigurationPageTest {

    /**
     * Maps a setting to the fields that store it. A setting is listed only if its field has a different name or if it
     * is stored in several fields.
     */
    private static final Map<String, List<String>> FIELDS = Map.ofEntries(
            Map.entry("member", List.of("membership")),
            Map.entry("join", List.of("joinConfig")),
            Map.entry("cluster", List.of("joinConfig")),
            Map.entry("listener", List.of("listeners")),
            Map.entry("withQuorums", List.of("phase1", "phase2")),
            Map.entry("withZones", List.of("zones")),
            Map.entry("withReconnect", List.of("reconnectMin", "reconnectMax")),
            Map.entry("inFlight", List.of("callsMax", "bytesMax")),
            Map.entry("valueBytes", List.of("valueBytesMax")),
            Map.entry("frameBytes", List.of("frameBytesMax")));

    /** For each optional setting that has no default value, the text that the page shows as the default. */
    private static final Map<String, String> UNSET = Map.ofEntries(
            Map.entry("bind", "the node's own address"),
            Map.entry("member", "none"),
            Map.entry("join", "none"),
            Map.entry("listener", "none"),
            Map.entry("allowBootstrap", "only if local"),
            Map.entry("requireMarker", "none"),
            Map.entry("withQuorums", "majorities"),
            Map.entry("withLease", "none"),
            Map.entry("withZones", "none"),
            Map.entry("tls", "none"),
            Map.entry("cluster", "none"),
            Map.entry("zone", "none"),
            Map.entry("withMembers", "none"),
            Map.entry("withClients", "none"));

    /** The name of a setting, then its units in parentheses and its keys on a second line, if it has any. */
    private static final Pattern FIRST_CELL =
            Pattern.compile("`(?<name>[\\w.]+)`(?: \\((?<units>.+)\\))?(?:<br>keys?: `.+`)?");

    private final Page page = Page.read(Page.ROOT.resolve("docs/guide/configuration.md"));

    static Stream<Class<?>> types() {
        return Stream.of(
                PaxosNode.Builder.class,
                Membership.class,
                Timing.class,
                Limits.class,
                Retention.class,
                FileStorage.class,
                NettyOptions.class,
                Tls.class,
                PaxosClient.Builder.class);
    }

    private List<List<String>> rows(Class<?> type) {
        return Tables.below(page, "`" + type.getName().replaceFirst(".*\\.", "").replace('$', '.') + "`");
    }

    private static String setting(List<String> row) {
        return firstCell(row).group("name");
    }

    private static String[] units(List<String> row) {
        return Objects.requireNonNullElse(firstCell(row).group("units"), "").split(", ", -1);
    }

    private static Matcher firstCell(List<String> row) {
        Matcher cell = FIRST_CELL.matcher(row.get(0));
        assertThat(cell.matches()).as("%s matches %s", row.get(0), FIRST_CELL).isTrue();
        return cell;
    }

    @ParameterizedTest
    @MethodSource("types")
    void every_setting_has_a_row_and_every_row_is_a_setting(Class<?> type) {
        Set<String> changes = methods(type, false);
        Set<String> begins = methods(type, true);
        List<String> described = rows(type).stream().map(row -> setting(row)).toList();
        assertThat(described).doesNotHaveDuplicates().containsAll(changes);
        assertThat(described).allMatch(setting -> changes.contains(setting) || begins.contains(setting));
    }

    /** {@return the names of the methods that return this type and are not deprecated} */
    private static Set<String> methods(Class<?> type, boolean isStatic) {
        return Arrays.stream(type.getMethods())
                .filter(method -> method.getReturnType() == type
                        && Modifier.isStatic(method.getModifiers()) == isStatic
                        && !method.isAnnotationPresent(Deprecated.class))
                .map(method -> method.getName())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @ParameterizedTest
    @MethodSource("types")
    void the_documented_defaults_match_the_code(Class<?> type) throws ReflectiveOperationException, IOException {
        List<String> wrong = new ArrayList<>();
        for (List<String> row : rows(type)) {
            String setting = setting(row);
            if (methods(type, false).contains(setting)) {
                String expected = expected(type, setting, units(row));
                if (!row.get(1).equals(expected)) {
                    wrong.add(setting + ": the page has '" + row.get(1) + "', the code has '" + expected + "'");
                }
            }
        }
        assertThat(wrong).isEmpty();
    }

    private static String expected(Class<?> type, String setting, String[] units)
            throws ReflectiveOperationException, IOException {
        if (setting.equals("withClientConnectionsMax")) { // ClientLimitTest checks the share of the machine's limit.
            return "3/4 of `ulimit -n`, at most " + Defaults.text(Limits.SESSIONS_MAX, units[0]);
        }
        List<String> texts = new ArrayList<>();
        for (Object value : values(type, setting)) {
            if (value.equals(Defaults.UNSET)) {
                return UNSET.getOrDefault(setting, "required");
            }
            texts.add(Defaults.text(value, units[texts.size()]));
        }
        return String.join(", ", texts);
    }

    private static List<Object> values(Class<?> type, String setting) throws ReflectiveOperationException, IOException {
        if (type == FileStorage.class) {
            return Defaults.ofStorage(setting);
        } else if (type == Tls.class) {
            return Defaults.ofTls(setting);
        }
        boolean isBuilder = type.isMemberClass();
        String name = isBuilder ? setting : setting.substring(4, 5).toLowerCase(Locale.ROOT) + setting.substring(5);
        List<Object> values = new ArrayList<>();
        for (String field : FIELDS.getOrDefault(setting, List.of(name))) {
            values.add(isBuilder ? Defaults.ofBuilder(type, field) : Defaults.ofRecord(type, field));
        }
        return values;
    }

    @Test
    void the_documented_constants_match_the_code() throws ReflectiveOperationException {
        for (List<String> row : Tables.below(page, "What cannot be set")) {
            String[] constant = setting(row).split("\\.", -1);
            Class<?> type = constant[0].equals("Timing") ? Timing.class : Limits.class;
            Object value = type.getField(constant[1]).get(null);
            assertThat(row.get(1))
                    .as(row.get(0))
                    .isEqualTo(Defaults.text(value, constant[1].contains("BYTES") ? "bytes" : ""));
        }
    }
}
