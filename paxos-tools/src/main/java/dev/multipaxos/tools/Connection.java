package dev.multipaxos.tools;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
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
    private static final Set<String> NAMES = Stream.concat(Stream.of(AT, TIMEOUT, GROUP), TlsOptions.NAMES.stream())
            .collect(Collectors.toUnmodifiableSet());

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

    @Mixin
    private final TlsOptions tls = new TlsOptions();

    @Option(
            names = "--" + GROUP,
            paramLabel = "GROUP",
            scope = ScopeType.INHERIT,
            description = "for hosts: the name of one group. For nodes: their group id; the default is 1")
    private @Nullable String group;

    /** {@return the cluster to contact} Throws {@link CommandFailed} if a setting is invalid. */
    Cluster cluster() {
        Map<String, Setting> settings = new HashMap<>();
        Setting named = config == null ? ofVariable() : Setting.ofOption("--config", config);
        if (named != null) {
            settings.putAll(SettingsFile.read(named.path(), NAMES));
        }
        Setting.putOption(settings, AT, at == null ? null : String.join(",", at));
        Setting.putOption(settings, TIMEOUT, timeout);
        Setting.putOption(settings, GROUP, group);
        Setting wait = settings.get(TIMEOUT);
        Setting members = settings.get(AT);
        List<String> addresses = addresses(members);
        Protection protection = tls.over(settings, KeySource.TOKEN, KeySource.SECRET);
        protection.check(addresses);
        return new Cluster(
                addresses,
                members == null ? "--" + AT : members.place(),
                wait == null ? DEFAULT_TIMEOUT : wait.duration(),
                wait == null ? DEFAULT_SNAPSHOT_TIMEOUT : wait.duration(),
                settings.get(GROUP),
                protection);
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
}
