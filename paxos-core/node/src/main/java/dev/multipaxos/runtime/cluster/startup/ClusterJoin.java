package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.DiscoveryResponse;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Discovers the cluster that a node joins. If the node's data directory was used before, the directory identifies the
 * cluster. Otherwise this class queries the seeds, which are the addresses of running members. It never bootstraps a
 * cluster. Used for one start, before the storage is opened.
 */
public final class ClusterJoin {
    private static final OneLineLog LOG = OneLineLog.of(ClusterJoin.class);

    /** The interval for retrying seeds whose request failed. */
    private static final long PAUSE_MILLIS = 200;

    private final NodeSettings<?, ?> settings;
    private final JoinConfig joinConfig;
    private volatile String responder = ""; // a seed that has described the cluster

    private ClusterJoin(NodeSettings<?, ?> settings, JoinConfig joinConfig) {
        this.settings = settings;
        this.joinConfig = joinConfig;
    }

    /**
     * Completes the settings of a joining node.
     *
     * @param settings settings whose {@link JoinConfig} lacks a bootstrap record; a node id of 0 means any free id
     * @return the completed settings, whose transport may already be running
     * @throws IOException if no seed responds; nothing was written, and all resources were released
     */
    public static <C, R> NodeSettings<C, R> complete(NodeSettings<C, R> settings, JoinConfig joinConfig)
            throws IOException {
        Bytes stored = settings.storage().foundingRecord();
        if (stored == null) {
            throw PortCheck.lacks(settings.storage(), "foundingRecord and node", "join(…) or cluster(…)");
        }
        try {
            if (stored.length() > 0) {
                int node = settings.node() == 0 ? settings.storage().node() : settings.node();
                if (node < 0) {
                    throw PortCheck.lacks(settings.storage(), "node", "a start without a node id");
                }
                checkName(
                        settings,
                        joinConfig,
                        BootstrapConfigCodec.decode(stored).name());
                return with(settings, node, settings.transport(), joinConfig, stored, List.of());
            } else if (joinConfig.isAutomatic()) {
                return with(
                        settings,
                        settings.node(),
                        settings.transport(),
                        joinConfig,
                        joinConfig.bootstrapRecord(),
                        joinConfig.contacts());
            }
            return new ClusterJoin(settings, joinConfig).querySeeds(settings);
        } catch (WireException e) {
            throw new IOException(
                    "the founding record cannot be read: " + e.getMessage() + ". Start a later version", e);
        }
    }

    private static void checkName(NodeSettings<?, ?> settings, JoinConfig joinConfig, String stored)
            throws IOException {
        if (joinConfig.isAutomatic() && !stored.isEmpty() && !stored.equals(joinConfig.cluster())) {
            throw new IOException(settings.storage() + " belongs to cluster " + PeerText.quoted(stored)
                    + ", but cluster(…) names " + PeerText.quoted(joinConfig.cluster())
                    + ". Correct the name or the directory; a cluster cannot be renamed");
        }
    }

    /**
     * Chooses the node's id: the id in its certificate, or else an id that the cluster assigns through its log. If the
     * cluster has no leader, this node picks the next free id itself. Another new node might
     * then pick the same id.
     */
    private int chooseId(Transport transport, ClientMessage.Description cluster) throws IOException {
        int certified = settings.transport().certifiedNode();
        if (certified != 0) {
            return certified;
        }
        DiscoveryResponse response = new DiscoveryRequests(transport, settings.group(), joinConfig.address())
                .send(responder, true)
                .join()
                .response();
        return response instanceof DiscoveryResponse.Initialized member
                        && member.assigned() != 0
                        && member.view().bootstrapRecord().equals(cluster.bootstrapRecord())
                ? member.assigned()
                : free(cluster);
    }

    private <C, R> NodeSettings<C, R> querySeeds(NodeSettings<C, R> raw) throws IOException {
        EarlyTransport transport = new EarlyTransport(
                raw.transport(), raw.options().listenAddress(), raw.limits().frameBytes(), null);
        try {
            ClientMessage.Description cluster = querySeeds(transport);
            int node = raw.node() == 0 ? chooseId(transport, cluster) : raw.node();
            Register register = cluster.register();
            if (register.named().containsAll(node, node)) {
                throw new IOException("node id " + node + " is taken: "
                        + (register.isMember(node)
                                ? "it belongs to a member with another data directory, and this directory is empty"
                                : "it belonged to a removed node, and ids are never reused")
                        + ". Use " + free(cluster) + ", or omit the id: join(\"" + joinConfig.address() + "\", …)");
            }
            LOG.info(
                    "node {} joins cluster {}",
                    node,
                    Long.toHexString(BootstrapConfigCodec.clusterId(cluster.bootstrapRecord())));
            return with(raw, node, transport, joinConfig, cluster.bootstrapRecord(), cluster.contacts());
        } catch (Throwable failure) {
            transport.close();
            throw failure;
        }
    }

    /** Returns an id that is not used by any current member, former member or other known node. */
    public static int free(ClientMessage.Description cluster) {
        Register register = cluster.register();
        long highest = register.named().last(register.named().count() - 1);
        for (Contact contact : cluster.contacts()) {
            highest = Math.max(highest, contact.node());
        }
        return (int) highest + 1;
    }

    /**
     * Queries the seeds until one responds or the call timeout expires. The requests run in parallel, so that an
     * unresponsive seed does not delay the requests to the other seeds.
     */
    private ClientMessage.Description querySeeds(Transport transport) throws IOException {
        long deadline = System.nanoTime() + settings.timing().callDeadline().toNanos();
        SeedRequests seedRequests = new SeedRequests();
        while (true) {
            for (String seed : joinConfig.seeds()) {
                if (seedRequests.open.add(seed)) {
                    transport.ask(seed, clientHello(settings.group(), 0), describeRequest(), seedRequests.to(seed));
                }
            }
            try {
                return seedRequests.described.get(PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                if (seedRequests.isAskMissing) {
                    throw new IOException("join(…) cannot query its seeds: " + seedRequests.errors());
                } else if (System.nanoTime() - deadline >= 0) {
                    throw new IOException("no seed returned the member list: " + seedRequests.errors()
                            + ". Specify the addresses of running members; to bootstrap a new cluster, use"
                            + " member(…) instead of join(…)");
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("the start was interrupted while querying the seeds for the member list", e);
            } catch (ExecutionException e) {
                throw new IllegalStateException("the seed query unexpectedly completed with an exception", e);
            }
        }
    }

    /** The requests to the seeds. The transport reports their results on any thread. */
    private final class SeedRequests {
        final CompletableFuture<ClientMessage.Description> described = new CompletableFuture<>();
        final Set<String> open = ConcurrentHashMap.newKeySet();
        private final Map<String, String> errors = new ConcurrentHashMap<>(); // the last error of each seed
        volatile boolean isAskMissing;

        Transport.Answer to(String seed) {
            return new Transport.Answer() {
                @Override
                public void answered(Bytes frame) {
                    try {
                        if (ClientCodec.decode(frame) instanceof ClientMessage.Description response) {
                            responder = seed;
                            described.complete(response);
                        } else {
                            failed(seed + " sent an unexpected response");
                        }
                    } catch (WireException e) {
                        failed(seed + " sent a response that cannot be decoded: " + e.getMessage());
                    }
                }

                @Override
                public void failed(String why) {
                    isAskMissing = PortCheck.isInDefaultAsk();
                    errors.put(seed, why);
                    open.remove(seed);
                }
            };
        }

        String errors() {
            return joinConfig.seeds().stream()
                    .map(seed -> errors.getOrDefault(seed, seed + " does not respond"))
                    .collect(Collectors.joining("; "));
        }
    }

    /**
     * {@return the handshake message of a client that requests the member list} A cluster id of 0 matches any cluster.
     */
    public static Bytes clientHello(int group, long cluster) {
        return HelloCodec.encode(new Hello.Client(Hello.PROTOCOL_VERSION, cluster, group).operating());
    }

    /** {@return the request for a node's identity and the members of its cluster} */
    static Bytes describeRequest() {
        return ClientCodec.head(new ClientMessage.Describe(1));
    }

    private static <C, R> NodeSettings<C, R> with(
            NodeSettings<C, R> raw,
            int node,
            Transport transport,
            JoinConfig joinConfig,
            Bytes bootstrapRecord,
            List<Contact> contacts)
            throws WireException {
        BootstrapConfig bootstrapConfig = BootstrapConfigCodec.decode(bootstrapRecord);
        Membership initialMembers = Membership.of(bootstrapConfig.members().stream()
                .map(member -> new Member(member.node(), member.address(), member.zone()))
                .toList());
        Limits limits = raw.limits()
                .withAlpha(bootstrapConfig.alpha())
                .withValueBytes(Math.max(raw.limits().valueBytes(), bootstrapConfig.valueBytesMax()))
                .withFrameBytes(Math.max(raw.limits().frameBytes(), bootstrapConfig.frameBytesMax()));
        return raw.with(raw.options().with(copy -> {
            copy.id = node;
            copy.membership = bootstrapConfig.quorumSystem().equals("majority")
                    ? initialMembers
                    : initialMembers.withQuorums(bootstrapConfig.phase1(), bootstrapConfig.phase2());
            copy.joinConfig = joinConfig.found(bootstrapRecord, contacts);
            copy.transport = transport;
            copy.limits = limits;
        }));
    }

    /**
     * Requests a description of the cluster from the node at an address, regardless of which cluster that node belongs
     * to.
     *
     * @param done receives the response, or null if the request failed; called on a thread of the transport
     */
    public static void describe(
            Transport transport, int group, String address, Consumer<ClientMessage.@Nullable Description> done) {
        transport.ask(address, clientHello(group, 0), describeRequest(), new Transport.Answer() {
            @Override
            public void answered(Bytes frame) {
                try {
                    done.accept(
                            ClientCodec.decode(frame) instanceof ClientMessage.Description response ? response : null);
                } catch (WireException e) {
                    failed(String.valueOf(e.getMessage()));
                }
            }

            @Override
            public void failed(String why) {
                LOG.debug("the request for the members at {} failed: {}", address, why);
                done.accept(null);
            }
        });
    }
}
