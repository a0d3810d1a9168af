package dev.multipaxos.tools;

import dev.multipaxos.transport.netty.Tls;
import dev.multipaxos.util.TextFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options that choose a secret, a token, a certificate or plaintext. */
final class TlsOptions {
    private static final String CERTIFICATE = "certificate";
    private static final String KEY = "key";
    private static final String TRUST = "trust";
    private static final String KEY_STORE = "key-store";
    private static final String PASSWORD_FILE = "password-file";
    private static final String MEMBER_NAMES = "member-names";

    private static final String INSECURE = "insecure";
    private static final String PLAIN_TOO = "plain-too";
    private static final List<String> OF_CERTIFICATE =
            List.of(CERTIFICATE, KEY, TRUST, KEY_STORE, PASSWORD_FILE, MEMBER_NAMES);
    private static final List<String> INSTEAD_OF_CERTIFICATE =
            List.of(KeySource.SECRET.option, KeySource.TOKEN.option, INSECURE);

    /** The names of these options in a settings file. */
    static final Set<String> NAMES = Stream.concat(OF_CERTIFICATE.stream(), INSTEAD_OF_CERTIFICATE.stream())
            .collect(Collectors.toUnmodifiableSet());

    @Option(
            names = "--secret-file",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "a file with the cluster's secret; the default is the environment variable PAXOS_SECRET")
    private @Nullable String secretFile;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "a file with a token; the default is the environment variable PAXOS_TOKEN")
    private @Nullable String tokenFile;

    @Option(
            names = "--" + INSECURE,
            scope = ScopeType.INHERIT,
            description = "use plaintext, also to addresses other than loopback")
    private boolean insecure;

    @Option(
            names = "--" + PLAIN_TOO,
            scope = ScopeType.INHERIT,
            description = "for TLS: also use plaintext with peers that have no TLS, while a cluster migrates")
    private boolean plainToo;

    @Option(
            names = "--" + CERTIFICATE,
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "for TLS: the certificate, in PEM format")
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

    /**
     * {@return the choice of the command line, or else of the settings file, or else of the environment} Throws {@link
     * CommandFailed} if a setting is invalid.
     *
     * @param file the contents of a settings file
     * @param variables the environment variables to consider, in this order
     */
    Protection over(Map<String, Setting> file, KeySource... variables) {
        Protection chosen = choose(file, variables);
        Tls tls = chosen.tls();
        if (plainToo && tls == null) {
            throw new CommandFailed(
                    CommandFailed.USAGE, "--" + PLAIN_TOO + " needs TLS: " + Protection.HOW_TO_GIVE_CREDENTIALS);
        }
        return tls == null ? chosen : new Protection(tls.withPlainToo(plainToo), false);
    }

    private Protection choose(Map<String, Setting> file, KeySource... variables) {
        Map<String, Setting> settings = merge(file);
        List<Setting> choices = Stream.concat(
                        INSTEAD_OF_CERTIFICATE.stream().map(settings::get).filter(Objects::nonNull),
                        OF_CERTIFICATE.stream()
                                .map(settings::get)
                                .filter(Objects::nonNull)
                                .limit(1))
                .toList();
        if (choices.size() > 1) {
            throw new CommandFailed(
                    CommandFailed.USAGE,
                    choices.get(0).place() + " and " + choices.get(1).place() + " exclude each other: remove one");
        }
        for (KeySource source : KeySource.values()) {
            Setting named = settings.get(source.option);
            if (named != null) {
                return new Protection(source.fromFile(named), false);
            }
        }
        Tls tls = choices.isEmpty()
                ? Stream.of(variables)
                        .map(KeySource::fromEnvironment)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(null)
                : certificate(settings);
        return new Protection(tls, settings.containsKey(INSECURE));
    }

    private Map<String, Setting> merge(Map<String, Setting> file) {
        Map<String, Setting> settings = new HashMap<>(file);
        settings.computeIfPresent(INSECURE, (_, flag) -> flag.isTrue() ? flag : null);
        if (secretFile != null || tokenFile != null || insecure) {
            settings.keySet().removeAll(NAMES);
        } else if (keyStore != null || certificate != null) {
            settings.keySet().removeIf(name -> NAMES.contains(name) && !name.equals(MEMBER_NAMES));
        }
        Setting.putOption(settings, KeySource.SECRET.option, secretFile);
        Setting.putOption(settings, KeySource.TOKEN.option, tokenFile);
        Setting.putOption(settings, INSECURE, insecure ? "true" : null);
        Setting.putOption(settings, CERTIFICATE, certificate);
        Setting.putOption(settings, KEY, key);
        Setting.putOption(settings, TRUST, trust);
        Setting.putOption(settings, KEY_STORE, keyStore);
        Setting.putOption(settings, PASSWORD_FILE, passwordFile);
        Setting.putOption(settings, MEMBER_NAMES, memberNames == null ? null : String.join(",", memberNames));
        return settings;
    }

    private static @Nullable Tls certificate(Map<String, Setting> settings) {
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

    /** {@return whether the command line has both options for a key store and options for PEM files} */
    boolean mixesKeyStoreAndPem() {
        return (keyStore != null || passwordFile != null) && (certificate != null || key != null || trust != null);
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
            return TextFiles.read(setting.path()).lines().findFirst().orElse("");
        } catch (IOException e) {
            throw new CommandFailed(CommandFailed.USAGE, setting.place() + " cannot be read: " + CommandFailed.text(e));
        }
    }
}
