package dev.multipaxos.settings;

import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Immutable settings of a node or host, read from keys that start with {@code multipaxos.} or {@code MULTIPAXOS_}.
 * The factory methods check the keys, and {@code configure} checks the values. Both throw
 * {@link dev.multipaxos.PaxosException.InvalidConfiguration}.
 */
public final class PaxosSettings {
    private final Values values;
    private final @Nullable Authorizer authorizer;

    private PaxosSettings(Values values) {
        this(values, null);
    }

    private PaxosSettings(Values values, @Nullable Authorizer authorizer) {
        this.values = values;
        this.authorizer = authorizer;
    }

    /** {@return the settings in this process's environment variables} */
    public static PaxosSettings fromEnvironment() {
        return from(System.getenv());
    }

    /** {@return the settings in a map of properties or environment variables} */
    public static PaxosSettings from(Map<String, String> source) {
        return new PaxosSettings(Values.of(source, Set.of()));
    }

    /** {@return the settings in a {@link Properties} object, including those in its table of defaults} */
    public static PaxosSettings from(Properties properties) {
        Map<String, String> source = new HashMap<>();
        properties.stringPropertyNames().forEach(name -> source.put(name, properties.getProperty(name)));
        properties.forEach((name, value) -> source.put(name.toString(), value.toString()));
        return from(source);
    }

    /** {@return the settings in a UTF-8 properties file} */
    public static PaxosSettings load(Path file) throws IOException {
        PropertiesFile read = PropertiesFile.read(file);
        return new PaxosSettings(Values.of(read.values(), read.lostBackslash()));
    }

    /** {@return the keys of all settings, such as {@code multipaxos.tls.secret}} Use them to query a secret store. */
    public static List<String> keys() {
        return Keys.ALL.stream().map(key -> Keys.PREFIX + key).toList();
    }

    /** {@return the settings of both sources; for a key that both have, the value comes from the overrides} */
    public PaxosSettings overriddenBy(PaxosSettings overrides) {
        return new PaxosSettings(
                values.overriddenBy(overrides.values),
                overrides.authorizer != null ? overrides.authorizer : authorizer);
    }

    /** {@return a copy whose transport restricts its clients, as with {@link NettyTransport#withAuthorizer}} */
    public PaxosSettings withAuthorizer(Authorizer authorizer) {
        return new PaxosSettings(values, Objects.requireNonNull(authorizer, "authorizer"));
    }

    /** {@return the data directory} */
    public Path directory() {
        return values.path("directory");
    }

    /** Applies the settings to a node's builder, including storage and transport, and returns the builder. */
    public <C, R extends @Nullable Object> PaxosNode.Builder<C, R> configure(PaxosNode.Builder<C, R> builder) {
        return configureNode(builder).storage(storage());
    }

    /** Applies the settings to a host's builder, including storage and transport, and returns the builder. */
    public PaxosHost.Builder configure(PaxosHost.Builder builder) {
        values.forbid("a host", "priority");
        identify(builder::cluster, builder::zone, builder::member, builder::join);
        guard(builder::allowBootstrap, builder::allowEphemeralStorage, builder::requireMarker);
        values.get("groups-max", Parsers::number).ifPresent(builder::groupsMax);
        values.get("bind").ifPresent(builder::bind);
        values.get("version", Parsers::number).ifPresent(builder::version);
        values.get("response-format", Parsers::number).ifPresent(builder::responseFormat);
        tune(builder::timing, builder::limits, builder::retention);
        return builder.transport(transport()).storage(storage());
    }

    /** Applies the settings to the node of a component that creates its own storage, such as the SQL database. */
    public void configureWithoutStorage(PaxosNode.Builder<?, ?> builder) {
        values.forbid(
                "a component that creates its own storage",
                "storage.keys",
                "storage.encryption-required",
                "storage.encrypted-stores",
                "storage.clear-stores",
                "storage.segment-bytes");
        configureNode(builder);
    }

    private <C, R extends @Nullable Object> PaxosNode.Builder<C, R> configureNode(PaxosNode.Builder<C, R> builder) {
        values.forbid("a node", "groups-max");
        identify(builder::cluster, builder::zone, builder::member, builder::join);
        guard(builder::allowBootstrap, builder::allowEphemeralStorage, builder::requireMarker);
        values.get("priority", Parsers::number).ifPresent(builder::priority);
        values.get("bind").ifPresent(builder::bind);
        values.get("version", Parsers::number).ifPresent(builder::version);
        values.get("response-format", Parsers::number).ifPresent(builder::responseFormat);
        tune(builder::timing, builder::limits, builder::retention);
        return builder.transport(transport());
    }

    private void guard(
            Consumer<Boolean> allowBootstrap, Consumer<Boolean> allowEphemeralStorage, Consumer<Path> requireMarker) {
        values.get("allow-bootstrap", Parsers::flag).ifPresent(allowBootstrap);
        values.get("allow-ephemeral-storage", Parsers::flag).ifPresent(allowEphemeralStorage);
        if (values.has("require-marker")) {
            requireMarker.accept(values.path("require-marker", directory()));
        }
    }

    private interface ClusterSetter {
        void set(String name, List<String> addresses, String ownAddress);
    }

    private void identify(
            ClusterSetter cluster,
            Consumer<String> zone,
            BiConsumer<Integer, Membership> member,
            BiConsumer<Member, String[]> join) {
        NameCheck.run(values);
        if (!values.has("cluster") && (values.has("id") || values.has("members") || values.has("seeds"))) {
            identifyById(member, join);
            return;
        }
        values.forbid("multipaxos.cluster", "id", "members", "seeds", "zones");
        cluster.set(
                values.require("cluster"),
                List.of(values.require("addresses", Parsers::list)),
                values.require("address"));
        values.get("zone").ifPresent(zone);
    }

    private void identifyById(BiConsumer<Integer, Membership> member, BiConsumer<Member, String[]> join) {
        int id = values.require("id", Parsers::number);
        values.forbid("multipaxos.id", "addresses");
        if (values.has("seeds")) {
            values.forbid("multipaxos.seeds", "members", "zones");
            Member self =
                    new Member(id, values.require("address"), values.get("zone").orElse(""));
            join.accept(self, values.require("seeds", Parsers::list));
        } else {
            Membership members = values.require("members", text -> Membership.of(Parsers.list(text)));
            values.forbid("multipaxos.members", "address", "zone");
            member.accept(
                    id,
                    values.get("zones", text -> members.withZones(Parsers.zones(text)))
                            .orElse(members));
        }
    }

    /**
     * Passes the timing, limits and retention settings to a builder. If no key of a section is set, the builder keeps
     * its own values for that section.
     */
    private void tune(Consumer<Timing> timing, Consumer<Limits> limits, Consumer<Retention> retention) {
        if (values.hasPrefix("timing.")) {
            timing.accept(values.apply(Timing.defaults(), Keys.TIMING));
        }
        if (values.hasPrefix("limits.")) {
            limits.accept(values.apply(Limits.defaults(), Keys.LIMITS));
        }
        if (values.hasPrefix("retention.")) {
            retention.accept(values.apply(Retention.defaults(), Keys.RETENTION));
        }
    }

    private FileStorage storage() {
        boolean hasEncryptedStores =
                values.get("storage.encrypted-stores", Parsers::flag).orElse(false);
        boolean hasClearStores =
                values.get("storage.clear-stores", Parsers::flag).orElse(false);
        boolean required =
                values.get("storage.encryption-required", Parsers::flag).orElse(false);
        FileStorage storage = required || values.has("storage.keys")
                ? FileStorage.at(directory(), StorageKeys.file(values.path("storage.keys")))
                : FileStorage.at(directory());
        FileStorage sized = values.get("storage.segment-bytes", text -> storage.withSegmentBytes(Parsers.intSize(text)))
                .orElse(storage);
        FileStorage declared = hasEncryptedStores ? sized.withEncryptedStores() : sized;
        FileStorage accepting = hasClearStores ? declared.withClearStores() : declared;
        return required ? accepting.withEncryptionRequired() : accepting;
    }

    private NettyTransport transport() {
        NettyOptions options = values.apply(NettyOptions.defaults(), Keys.TRANSPORT);
        boolean isInsecure = values.get("transport.insecure", Parsers::flag).orElse(false);
        NettyTransport transport;
        if (!values.hasPrefix("tls.")) {
            transport = isInsecure ? NettyTransport.insecure(options) : NettyTransport.tcp(options);
        } else if (isInsecure) {
            throw Values.invalid("transport.insecure", "cannot be true together with the settings multipaxos.tls.*");
        } else {
            transport = NettyTransport.tls(tls(), options);
        }
        if (authorizer == null) {
            return transport;
        }
        values.forbid("an Authorizer, which alone decides what clients may do", "tls.operators");
        return transport.withAuthorizer(authorizer);
    }

    private Tls tls() {
        Tls tls = values.has("tls.secret") ? secret() : certificate();
        return values.get("tls.operators", text -> tls.withOperators(Parsers.list(text)))
                .orElse(tls)
                .withPlainToo(values.get("tls.plain-too", Parsers::flag).orElse(false));
    }

    private Tls secret() {
        values.forbid(
                "multipaxos.tls.secret",
                "tls.certificates",
                "tls.key",
                "tls.authorities",
                "tls.key-store",
                "tls.key-store-password",
                "tls.members",
                "tls.clients");
        String secret = values.require("tls.secret");
        try {
            return Tls.secret(secret);
        } catch (IllegalArgumentException e) { // The parsers of Values would show the text.
            throw Values.invalid("tls.secret", "is invalid: " + e.getMessage());
        }
    }

    private Tls certificate() {
        Tls tls;
        if (values.hasPrefix("tls.key-store")) {
            values.forbid("a key store", "tls.certificates", "tls.key", "tls.authorities");
            tls = Tls.keyStore(values.path("tls.key-store"), values.require("tls.key-store-password"));
        } else if (Stream.of("tls.certificates", "tls.key", "tls.authorities", "tls.members", "tls.clients")
                .anyMatch(values::has)) {
            tls = Tls.pem(values.path("tls.certificates"), values.path("tls.key"), values.path("tls.authorities"));
        } else {
            throw Values.invalid(
                    "tls.secret", "must be set, or multipaxos.tls.certificates, or multipaxos.tls.key-store");
        }
        Tls withMembers = values.get("tls.members", text -> tls.withMembers(Parsers.list(text)))
                .orElse(tls);
        return values.get("tls.clients", text -> withMembers.withClients(Parsers.list(text)))
                .orElse(withMembers);
    }
}
