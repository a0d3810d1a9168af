package dev.multipaxos.sql.jdbc;

import dev.multipaxos.Consistency;
import dev.multipaxos.sql.proto.SqlProto;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.text.Pragmas;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import dev.multipaxos.util.AddressParts;
import dev.multipaxos.util.Durations;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConfig.DateClass;
import org.sqlite.SQLiteConfig.DatePrecision;

/** The validated servers and settings of a JDBC URL. Immutable. No message of this class contains a password. */
public final class JdbcSettings {
    public static final String PREFIX = "jdbc:multipaxos:";

    /** The URL prefix that JDBC metadata reports. jOOQ selects its dialect by the word "sqlite" in the URL. */
    private static final String REPORTED_PREFIX = PREFIX + "sqlite:";

    private static final List<String> CONNECTION_SETTINGS = List.of(
            "transactionMode",
            "lockTimeout",
            "consistency",
            "foreignKeys",
            "legacyAlterTable",
            "recursiveTriggers",
            "decimalClass",
            "dateClass",
            "datePrecision",
            "dateStringFormat");
    private static final List<String> CLIENT_SETTINGS = List.of(
            "timeout",
            "insecure",
            "tlsToken",
            "tlsSecret",
            "tlsCertificate",
            "tlsKey",
            "tlsAuthorities",
            "tlsKeyStore",
            "tlsKeyStorePassword",
            "tlsMembers",
            "tlsPlainToo");
    private static final List<String> IGNORED = List.of("user", "password");
    private static final Pattern SERVER = Pattern.compile("([\\w.-]+|\\[[\\w:.%]+]):[0-9]{1,5}");

    private enum TransactionMode {
        IMMEDIATE,
        DEFERRED
    }

    private final List<String> servers;
    private final Map<String, String> values;
    private final List<String> unknownProperties;
    private final PragmaProperties pragmas;
    private final String shownUrl;
    private final TransactionMode transactionMode;
    private final Consistency consistency;
    private final boolean foreignKeys;
    private final boolean legacyAlterTable;
    private final boolean recursiveTriggers;
    private final Duration lockTimeout;
    private final Duration timeout;
    private final @Nullable Tls tls;
    private final boolean isInsecure;
    private final DateCodec dates;
    private final CellWriter writer;

    private JdbcSettings(String base, List<String> servers, String query, Properties properties) throws SQLException {
        this.servers = servers;
        List<String> known = servers.isEmpty() ? CONNECTION_SETTINGS : names();
        values = parseQuery(query, known);
        String shown = Arrays.stream(query.split("&", -1))
                .filter(pair -> !pair.isEmpty() && !isSecret(pair.substring(0, pair.indexOf('='))))
                .collect(Collectors.joining("&"));
        shownUrl = shown.isEmpty() ? base : base + "?" + shown;
        for (String name : known) {
            Object value = properties.containsKey(name) ? properties.get(name) : properties.getProperty(name);
            if (value != null) {
                values.putIfAbsent(name, value.toString());
            }
        }
        pragmas = PragmaProperties.of(properties, values.keySet());
        unknownProperties = properties.stringPropertyNames().stream()
                .filter(name -> !known.contains(name) && !IGNORED.contains(name) && !Pragmas.isKnown(name))
                .sorted()
                .toList();
        transactionMode = choice("transactionMode", TransactionMode.IMMEDIATE);
        consistency = choice("consistency", Consistency.LINEARIZABLE);
        foreignKeys = flag("foreignKeys", true);
        legacyAlterTable = flag("legacyAlterTable", false);
        recursiveTriggers = flag("recursiveTriggers", false);
        lockTimeout = duration("lockTimeout");
        timeout = duration("timeout");
        tls = parseTls();
        isInsecure = flag("insecure", false);
        if (isInsecure && tls != null) {
            throw invalid("insecure=true excludes the TLS settings: remove it or them");
        }
        for (String server : servers) {
            if (tls == null && !isInsecure && !AddressParts.isLoopback(server)) {
                throw invalid(server + " is not a loopback address, so the connection needs TLS: set tlsToken to the"
                        + " output of 'paxos token'. If the members use plaintext, set insecure=true");
            }
        }
        dates = parseDates();
        writer = new CellWriter(dates, choice("decimalClass", CellWriter.DecimalClass.NUMBER));
    }

    /** Parses a URL. A setting in the URL overrides the property of the same name. */
    public static JdbcSettings ofUrl(String url, Properties properties) throws SQLException {
        int question = url.indexOf('?');
        String base = (question < 0 ? url : url.substring(0, question)).replace(PREFIX + "//", REPORTED_PREFIX + "//");
        String start = REPORTED_PREFIX + "//";
        List<String> servers = base.startsWith(start)
                ? List.of(base.substring(start.length()).replaceFirst("/$", "").split(",", -1))
                : List.of("");
        if (!servers.stream().allMatch(SERVER.asMatchPredicate())) {
            throw invalid("the URL must have the form " + PREFIX + "//host:port,host:port?setting=value&setting=value");
        }
        return new JdbcSettings(base, servers, question < 0 ? "" : url.substring(question + 1), properties);
    }

    /** Parses the settings of a data source whose database or client is already running. */
    static JdbcSettings ofQuery(String query) throws SQLException {
        return new JdbcSettings(REPORTED_PREFIX + "embedded", List.of(), query, new Properties());
    }

    /** {@return the names of all settings} */
    public static List<String> names() {
        return Stream.concat(CONNECTION_SETTINGS.stream(), CLIENT_SETTINGS.stream())
                .toList();
    }

    private static boolean isSecret(String name) {
        return List.of("password", "tlsKeyStorePassword", "tlsToken", "tlsSecret")
                .contains(name);
    }

    private static Map<String, String> parseQuery(String query, List<String> known) throws SQLException {
        Map<String, String> values = new HashMap<>();
        String previous = "";
        for (String pair : query.split("&", -1)) {
            if (pair.isEmpty()) {
                continue;
            }
            int equals = pair.indexOf('=');
            String name = equals < 0 ? pair : pair.substring(0, equals);
            boolean isKnown = known.contains(name) || IGNORED.contains(name);
            if (!isKnown) {
                // Do not show an unknown name that follows a password: it may be the rest of that password.
                String which = isSecret(previous)
                        ? "the setting after " + previous + " (write & in a value as %26)"
                        : "the setting '" + name.replaceFirst("(?s)[^\\w.-].*", "…") + "'";
                throw invalid(which + " is unknown. The settings are " + String.join(", ", known));
            } else if (equals < 0) {
                throw invalid("the setting " + name + " has no value: write " + name + "=value");
            } else if (values.put(name, decode(name, pair.substring(equals + 1))) != null) {
                throw invalid("the setting " + name + " occurs twice: remove one");
            }
            previous = name;
        }
        return values;
    }

    private static String decode(String name, String value) throws SQLException {
        if (!value.replaceAll("%\\p{XDigit}{2}", "").contains("%")) {
            return URLDecoder.decode(value.replace("+", "%2B"), StandardCharsets.UTF_8);
        }
        throw invalid("the value of " + name + " has a % without two hexadecimal digits: write % as %25");
    }

    private <E extends Enum<E>> E choice(String name, E byDefault) throws SQLException {
        String value = values.getOrDefault(name, byDefault.name());
        E[] choices = byDefault.getDeclaringClass().getEnumConstants();
        for (E choice : choices) {
            if (choice.name().equalsIgnoreCase(value)) {
                return choice;
            }
        }
        throw malformed(name, "one of " + Arrays.toString(choices).toLowerCase(Locale.ROOT));
    }

    private boolean flag(String name, boolean byDefault) throws SQLException {
        return switch (values.getOrDefault(name, String.valueOf(byDefault)).toLowerCase(Locale.ROOT)) {
            case "true" -> true;
            case "false" -> false;
            default -> throw malformed(name, "true or false");
        };
    }

    /** {@return the duration; zero if it is not set} */
    private Duration duration(String name) throws SQLException {
        String value = values.get(name);
        if (value == null) {
            return Duration.ZERO;
        }
        Duration duration;
        try {
            duration = Durations.parse(value);
        } catch (IllegalArgumentException e) {
            throw malformed(name, Durations.FORMAT + ", and below 292 years");
        }
        if (duration.toMillis() == 0) {
            throw malformed(name, "a duration of at least 1ms");
        }
        return duration;
    }

    private @Nullable Tls parseTls() throws SQLException {
        if (values.keySet().stream().noneMatch(name -> name.startsWith("tls"))) {
            return null;
        }
        if (values.containsKey("tlsToken") || values.containsKey("tlsSecret")) {
            return parseSharedKey().withPlainToo(flag("tlsPlainToo", false));
        }
        boolean hasKeyStore = values.containsKey("tlsKeyStore") || values.containsKey("tlsKeyStorePassword");
        if (hasKeyStore
                && Stream.of("tlsCertificate", "tlsKey", "tlsAuthorities").anyMatch(values::containsKey)) {
            throw invalid("set either tlsKeyStore and tlsKeyStorePassword, or tlsCertificate, tlsKey and"
                    + " tlsAuthorities, but not both");
        }
        Tls files = hasKeyStore
                ? Tls.keyStore(path("tlsKeyStore"), required("tlsKeyStorePassword"))
                : Tls.pem(path("tlsCertificate"), path("tlsKey"), path("tlsAuthorities"));
        return withMembers(files).withPlainToo(flag("tlsPlainToo", false));
    }

    private Tls parseSharedKey() throws SQLException {
        List<String> given = values.keySet().stream()
                .filter(name -> name.startsWith("tls") && !name.equals("tlsPlainToo"))
                .sorted()
                .toList();
        if (given.size() > 1) {
            throw invalid("set only one of tlsToken, tlsSecret and a certificate, but these are set: " + given);
        }
        String name = given.getFirst();
        try {
            return name.equals("tlsToken") ? Tls.token(values.get(name)) : Tls.secret(values.get(name));
        } catch (IllegalArgumentException e) {
            throw invalid("the setting " + name + " is invalid: " + e.getMessage());
        }
    }

    private Tls withMembers(Tls files) throws SQLException {
        String patterns = values.get("tlsMembers");
        try {
            return patterns == null ? files : files.withMembers(patterns.strip().split("\\s*,\\s*", -1));
        } catch (IllegalArgumentException e) {
            throw malformed("tlsMembers", "comma-separated DNS names or SPIFFE ids, such as meta-*.meta.prod.svc");
        }
    }

    private Path path(String name) throws SQLException {
        try {
            return Path.of(required(name));
        } catch (IllegalArgumentException e) {
            throw malformed(name, "the path of a file");
        }
    }

    private String required(String name) throws SQLException {
        String value = values.get(name);
        if (value == null) {
            throw invalid("the TLS settings are incomplete: set " + name);
        }
        return value;
    }

    private DateCodec parseDates() throws SQLException {
        try {
            return new DateCodec(
                    choice("dateClass", DateClass.INTEGER),
                    choice("datePrecision", DatePrecision.MILLISECONDS),
                    values.getOrDefault("dateStringFormat", SQLiteConfig.DEFAULT_DATE_STRING_FORMAT));
        } catch (IllegalArgumentException e) {
            throw malformed("dateStringFormat", "a pattern of SimpleDateFormat");
        }
    }

    private SQLException malformed(String name, String expected) {
        // Hide the text after '=': if the URL separates its settings with something other than '&', this value includes
        // the later settings, which may be passwords.
        String shown = values.getOrDefault(name, "").replaceFirst("(?s)=.*", "=…");
        return invalid("the setting " + name + " is '" + shown + "', but must be " + expected);
    }

    private static SQLException invalid(String message) {
        return new SQLNonTransientConnectionException(message, "08001");
    }

    /**
     * {@return a key for sharing network clients} Connections with equal keys can use the same client. The key may
     * contain a password.
     */
    public Object clientKey() {
        return List.of(servers, CLIENT_SETTINGS.stream().map(values::get).toList());
    }

    /** Applies the settings that belong to the network client. */
    public void configure(PaxosClient.Builder<?, ?> client) {
        client.servers(servers.toArray(String[]::new));
        if (!timeout.isZero()) {
            client.deadline(timeout);
        }
        if (tls != null) {
            client.tls(tls);
        } else if (isInsecure) {
            client.insecure();
        }
    }

    Session openSession(Sessions sessions) {
        Session session = sessions.open();
        session.setDeferred(transactionMode == TransactionMode.DEFERRED);
        session.setMayUseSnapshot(!values.containsKey("transactionMode"));
        session.setConsistency(consistency);
        session.setForeignKeys(foreignKeys);
        session.setLockTimeout(lockTimeout);
        if (legacyAlterTable) {
            execute(session, "PRAGMA legacy_alter_table = ON");
        }
        if (recursiveTriggers) {
            execute(session, "PRAGMA recursive_triggers = ON");
        }
        pragmas.honoured().forEach(pragma -> execute(session, "PRAGMA " + pragma.name() + " = " + pragma.value()));
        return session;
    }

    private static void execute(Session session, String pragma) {
        session.execute(SqlProto.Statement.newBuilder().setSql(pragma).build(), 0)
                .close();
    }

    DateCodec dates() {
        return dates;
    }

    CellWriter writer() {
        return writer;
    }

    /** {@return the warning about each pragma among the properties that has no effect, by the pragma's name} */
    Map<String, String> ignoredPragmas() {
        return pragmas.ignored();
    }

    List<String> unknownProperties() {
        return unknownProperties;
    }

    /** {@return the URL without passwords} */
    public String shownUrl() {
        return shownUrl;
    }
}
