package dev.multipaxos.settings;

import dev.multipaxos.Limits;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.util.Durations;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Lists the keys of all settings, and finds the key that a property or environment variable refers to. */
final class Keys {
    static final String PREFIX = "multipaxos.";

    /** A key that corresponds to one method of an immutable settings class. */
    record Option<T, V>(String key, Function<String, V> parser, BiFunction<T, V, T> setter) {
        T apply(T target, String text) {
            return setter.apply(target, parser.apply(text));
        }
    }

    static final List<Option<Timing, ?>> TIMING = List.of(
            new Option<>("timing.tick", Durations::parse, Timing::withTick),
            new Option<>("timing.heartbeat", Durations::parse, Timing::withHeartbeat),
            new Option<>("timing.election-timeout", Durations::parse, Timing::withElectionTimeout),
            new Option<>("timing.call-deadline", Durations::parse, Timing::withCallDeadline),
            new Option<>("timing.lease", Durations::parse, Timing::withLease));
    static final List<Option<Limits, ?>> LIMITS = List.of(
            new Option<>("limits.alpha", Parsers::number, Limits::withAlpha),
            new Option<>("limits.ring", Parsers::number, Limits::withRing),
            new Option<>("limits.batch-bytes", Parsers::intSize, Limits::withBatchBytes),
            new Option<>("limits.value-bytes", Parsers::intSize, Limits::withValueBytes),
            new Option<>("limits.frame-bytes", Parsers::intSize, Limits::withFrameBytes),
            new Option<>("limits.pending-calls", Parsers::number, Limits::withPendingCalls),
            new Option<>("limits.memory-bytes", Parsers::size, Limits::withMemoryBytes));
    static final List<Option<Retention, ?>> RETENTION = List.of(
            new Option<>("retention.snapshot-every-bytes", Parsers::size, Retention::withSnapshotEveryBytes),
            new Option<>("retention.keep-bytes", Parsers::size, Retention::withKeepBytes),
            new Option<>("retention.transfer-bytes-per-second", Parsers::size, Retention::withTransferBytesPerSecond),
            new Option<>(
                    "retention.unverified-snapshot-log-bytes",
                    Parsers::size,
                    Retention::withUnverifiedSnapshotLogBytes));
    static final List<Option<NettyOptions, ?>> TRANSPORT = List.of(
            new Option<>("transport.handshake-deadline", Durations::parse, NettyOptions::withHandshakeDeadline),
            new Option<>("transport.ping-interval", Durations::parse, NettyOptions::withPingInterval),
            new Option<>("transport.peer-outbound-bytes-max", Parsers::intSize, NettyOptions::withPeerOutboundBytesMax),
            new Option<>(
                    "transport.client-outbound-bytes-max", Parsers::intSize, NettyOptions::withClientOutboundBytesMax),
            new Option<>("transport.client-connections-max", Parsers::number, NettyOptions::withClientConnectionsMax),
            new Option<>("transport.bulk-idle", Durations::parse, NettyOptions::withBulkIdle),
            new Option<>("transport.event-loop-threads", Parsers::number, NettyOptions::withEventLoopThreads),
            new Option<>("transport.shares-thread", Parsers::flag, NettyOptions::withSharesThread),
            new Option<>("transport.native-epoll", Parsers::flag, NettyOptions::withNativeEpoll));
    static final List<String> ALL = Stream.concat(
                    Stream.of(
                            "cluster",
                            "addresses",
                            "allow-bootstrap",
                            "allow-ephemeral-storage",
                            "require-marker",
                            "id",
                            "members",
                            "zones",
                            "seeds",
                            "address",
                            "zone",
                            "bind",
                            "directory",
                            "version",
                            "response-format",
                            "priority",
                            "groups-max",
                            "storage.keys",
                            "storage.encryption-required",
                            "storage.encrypted-stores",
                            "storage.clear-stores",
                            "storage.segment-bytes",
                            "transport.insecure",
                            "tls.secret",
                            "tls.operators",
                            "tls.certificates",
                            "tls.key",
                            "tls.authorities",
                            "tls.key-store",
                            "tls.key-store-password",
                            "tls.members",
                            "tls.clients",
                            "tls.plain-too"),
                    Stream.of(TIMING, LIMITS, RETENTION, TRANSPORT)
                            .flatMap(options -> options.stream().map(Option::key)))
            .toList();

    private Keys() {}

    static String normalize(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[._-]", "");
    }

    static String nearest(String name) {
        String normalized = normalize(name);
        return Collections.min(ALL, Comparator.comparingInt(key -> editDistance(normalize(key), normalized)));
    }

    private static int editDistance(String from, String to) {
        int[] row = IntStream.rangeClosed(0, to.length()).toArray();
        for (int i = 0; i < from.length(); i++) {
            int diagonal = row[0]++;
            for (int j = 0; j < to.length(); j++) {
                int substitution = diagonal + (from.charAt(i) == to.charAt(j) ? 0 : 1);
                diagonal = row[j + 1];
                row[j + 1] = Math.min(substitution, Math.min(row[j], diagonal) + 1);
            }
        }
        return row[to.length()];
    }
}
