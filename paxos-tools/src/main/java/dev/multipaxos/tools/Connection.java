package dev.multipaxos.tools;

import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * The options that identify a cluster and specify how to connect to it. These options can also be set in a settings
 * file. A command-line option overrides the file.
 */
@SuppressWarnings("UnusedVariable") // picocli sets the options
final class Connection {

    /** The environment variable that specifies the path of a settings file for all commands. */
    static final String FILE_VARIABLE = "PAXOS_CONFIG";

    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
    /**
     * This timeout is long because a state machine may spend a long time preparing a large snapshot before it writes
     * the first byte.
     */
    private static final Duration DEFAULT_SNAPSHOT_TIMEOUT = Duration.ofMinutes(10);

    private static final String AT = "at";
    private static final String TIMEOUT = "timeout";
    private static final String GROUP = "group";
    private static final String CERTIFICATE = "certificate";
    private static final String KEY = "key";
    private static final String TRUST = "trust";
    private static final String KEY_STORE = "key-store";
    private static final String PASSWORD_FILE = "password-file";
    private static final String MEMBER_NAMES = "member-names";
    private static final Set<String> NAMES =
            Set.of(AT, TIMEOUT, GROUP, CERTIFICATE, KEY, TRUST, KEY_STORE, PASSWORD_FILE, MEMBER_NAMES);

    @Option(
            names = "--" + AT,
            paramLabel = "HOST:PORT",
            scope = ScopeType.INHERIT,
            description = "the comma-separated addresses of some or all members")
    private @Nullable List<String> at;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "a settings file for these options, with lines such as 'at = db1:7001, db2:7001'; the"
                    + " default is the file named by the environment variable " + FILE_VARIABLE)
    private @Nullable String config;

    @Option(
            names = "--" + TIMEOUT,
            paramLabel = "TIME",
            scope = ScopeType.INHERIT,
            description = "how long to wait without progress: 10 or 10s (the default), 500ms, 2m")
    private @Nullable String timeout;

    @Option(
            names = "--" + CERTIFICATE,
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "for TLS: the client certificate, in PEM format")
    private @Nullable String certificate;

    @Option(
            names = "--" + KEY,
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "for TLS: the certificate's private key, in PEM format")
    private @Nullable String key;

    @Option(
            names = "--" + TRUST,
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "for TLS: the authorities that sign the members' certificates, in PEM format")
    private @Nullable String trust;

    @Option(
            names = "--" + KEY_STORE,
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "for TLS, instead of the three PEM files: a PKCS#12 or JKS key store")
    private @Nullable String keyStore;

    @Option(
            names = "--" + PASSWORD_FILE,
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "a file whose first line is the password of the key store")
    private @Nullable String passwordFile;

    @Option(
            names = "--" + MEMBER_NAMES,
            paramLabel = "PATTERN",
            scope = ScopeType.INHERIT,
            description = "for TLS: comma-separated patterns for the members' DNS names or SPIFFE ids")
    private @Nullable List<String> memberNames;

    @Option(
            names = "--" + GROUP,
            paramLabel = "GROUP",
            scope = ScopeType.INHERIT,
            description = "for hosts: the name of one group. For nodes: their group id; the default is 1")
    private @Nullable String group;

    private Map<String, Setting> options() {
        Map<String, Setting> options = new HashMap<>();
        put(options, AT, at == null ? null : String.join(",", at));
        put(options, TIMEOUT, timeout);
        put(options, CERTIFICATE, certificate);
        put(options, KEY, key);
        put(options, TRUST, trust);
        put(options, KEY_STORE, keyStore);
        put(options, PASSWORD_FILE, passwordFile);
        put(options, MEMBER_NAMES, memberNames == null ? null : String.join(",", memberNames));
        put(options, GROUP, group);
        return options;
    }

    private static void put(Map<String, Setting> options, String name, @Nullable String value) {
        if (value != null) {
            options.put(name, Setting.ofOption("--" + name, value));
        }
    }

    /** {@return the cluster to contact} Throws {@link CommandFailed} if a setting is invalid. */
    Cluster cluster() {
        Map<String, Setting> options = options();
        Map<String, Setting> settings = new HashMap<>();
        Setting named = config == null ? ofVariable() : Setting.ofOption("--config", config);
        if (named != null) {
            settings.putAll(SettingsFile.read(named.path(), NAMES));
        }
        // A key store or certificate on the command line replaces all TLS files that the settings file names.
        if (options.containsKey(KEY_STORE) || options.containsKey(CERTIFICATE)) {
            settings.keySet().removeAll(Set.of(CERTIFICATE, KEY, TRUST, KEY_STORE, PASSWORD_FILE));
        }
        settings.putAll(options);
        Setting wait = settings.get(TIMEOUT);
        Setting members = settings.get(AT);
        return new Cluster(
                addresses(members),
                members == null ? "--" + AT : members.place(),
                wait == null ? DEFAULT_TIMEOUT : wait.duration(),
                wait == null ? DEFAULT_SNAPSHOT_TIMEOUT : wait.duration(),
                settings.get(GROUP),
                tls(settings));
    }

    private static @Nullable Setting ofVariable() {
        String name = System.getenv(FILE_VARIABLE);
        return name == null || name.isBlank() ? null : new Setting(name.strip(), FILE_VARIABLE, Path.of(""));
    }

    /** Parses the addresses. A pasted member list, such as {@code 1=db1:7001, 2=db2:7001}, is also accepted. */
    private static List<String> addresses(@Nullable Setting at) {
        List<String> addresses = at == null
                ? List.of()
                : Arrays.stream(at.value().split("[,;\\s\"']+"))
                        .map(each -> each.replaceFirst("^\\d+=", ""))
                        .filter(each -> !each.isEmpty())
                        .toList();
        if (addresses.isEmpty()) {
            throw new CommandFailed(
                    CommandFailed.USAGE,
                    "no member address was given: specify some members with --at HOST:PORT,HOST:PORT, or"
                            + " with a line 'at = …' in the file named by --config or " + FILE_VARIABLE);
        }
        return List.copyOf(new LinkedHashSet<>(addresses));
    }

    private static @Nullable Tls tls(Map<String, Setting> settings) {
        Tls files = tlsFiles(settings);
        Setting names = settings.get(MEMBER_NAMES);
        if (files == null || names == null) {
            return files;
        }
        try {
            return files.withMembers(names.value().strip().split("\\s*,\\s*", -1));
        } catch (IllegalArgumentException e) {
            throw new CommandFailed(CommandFailed.USAGE, names.place() + ": " + e.getMessage());
        }
    }

    private static @Nullable Tls tlsFiles(Map<String, Setting> settings) {
        Setting store = settings.get(KEY_STORE);
        if (store != null) {
            String password = password(needed(settings, PASSWORD_FILE, store));
            return Tls.keyStore(store.existingFile(), password);
        }
        List<Setting> given = new ArrayList<>();
        for (String name : List.of(CERTIFICATE, KEY, TRUST, PASSWORD_FILE, MEMBER_NAMES)) {
            Setting setting = settings.get(name);
            if (setting != null) {
                given.add(setting);
            }
        }
        return given.isEmpty()
                ? null
                : Tls.pem(
                        needed(settings, CERTIFICATE, given.get(0)).existingFile(),
                        needed(settings, KEY, given.get(0)).existingFile(),
                        needed(settings, TRUST, given.get(0)).existingFile());
    }

    private static Setting needed(Map<String, Setting> settings, String name, Setting because) {
        Setting setting = settings.get(name);
        if (setting == null) {
            throw new CommandFailed(
                    CommandFailed.USAGE,
                    because.place() + " is given, but " + name
                            + " is not: TLS needs --certificate, --key and --trust, or --key-store and"
                            + " --password-file");
        }
        return setting;
    }

    private static String password(Setting setting) {
        try {
            return Files.readString(setting.path())
                    .replace("\uFEFF", "")
                    .lines()
                    .findFirst()
                    .orElse("");
        } catch (IOException e) {
            throw new CommandFailed(CommandFailed.USAGE, setting.place() + " cannot be read: " + CommandFailed.text(e));
        }
    }
}
