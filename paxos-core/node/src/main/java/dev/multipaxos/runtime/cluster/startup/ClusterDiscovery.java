package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.Limits;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatusBuilder;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.replication.peer.Address;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.DiscoveryResponse;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the cluster and the id of a node that has an empty directory, by applying {@link DiscoveryRules} to rounds of
 * requests. No data is written before the result is known. One thread calls {@link #poll}, which never waits for a
 * response.
 */
public final class ClusterDiscovery {
    private static final OneLineLog LOG = OneLineLog.of(ClusterDiscovery.class);

    /**
     * How long a node listens before it bootstraps. The cluster may already exist, with members that are not among the
     * configured addresses. This time lets such members connect to the node, which shows that the cluster exists. It
     * exceeds the longest default interval between their connection attempts.
     */
    private static final long LISTEN_NANOS = 2_500_000_000L;

    /** After this time, a round is evaluated although responses are missing. */
    private static final long ROUND_NANOS = 500_000_000;

    private static final long PAUSE_NANOS_MIN = 50_000_000;
    private static final long PAUSE_NANOS_MAX = 1_000_000_000;

    /**
     * The settings that discovery needs.
     *
     * @param kind "node" or "host", for messages
     * @param options the options of a member that bootstraps or joins automatically
     * @param hasOpenStore whether the state machine has already opened its own store
     */
    public record Settings(String kind, MemberOptions options, boolean isWitness, boolean hasOpenStore) {}

    private final Settings settings;
    private final MemberOptions options;
    private final JoinConfig joinConfig;
    private final EmptyDirectory directory;
    private final List<String> listed;
    private final DiscoveryResponse.Empty self;
    private final boolean needsInit;
    private final InitApproval approval = new InitApproval();
    private final DiscoveryResponder responder;
    private final EarlyTransport transport;
    private final DiscoveryRequests requests;
    private final long startNanos;
    private final Map<String, CompletableFuture<DiscoveryRequests.Outcome>> round = new TreeMap<>();
    private long polledNanos;
    private long listenedNanos;
    private boolean isInRound;
    private Set<String> membersAtRound = Set.of(); // the members that had tried to connect when the last round began
    private List<Long> approvedAtRound = List.of(); // the runs that were approved when the last round began
    private long roundNanos; // when the current round began, or when the next one is due
    private @Nullable CompletableFuture<DiscoveryRequests.Outcome> idRequest;
    private volatile String reason = "it is contacting the listed addresses";

    /** {@return the discovery, which has bound the port; null if the directory has been used before} */
    public static @Nullable ClusterDiscovery begin(Settings settings, TimeSource time) throws IOException {
        DurableStorage storage = settings.options().storage();
        if (!EmptyDirectory.isEmpty(storage)) {
            return null;
        }
        EmptyDirectory directory = new EmptyDirectory(storage);
        try {
            return new ClusterDiscovery(settings, directory, time);
        } catch (Throwable failure) {
            directory.release();
            throw failure;
        }
    }

    private ClusterDiscovery(Settings settings, EmptyDirectory directory, TimeSource time) throws IOException {
        this.settings = settings;
        this.options = settings.options();
        this.joinConfig = Objects.requireNonNull(options.joinConfig);
        Limits limits = options.limits;
        this.directory = directory;
        this.listed = joinConfig.seeds().stream().map(Address::plain).sorted().toList();
        String shared = (options.group == BootstrapConfig.CATALOG ? "hosts" : "nodes of group " + options.group)
                + " at " + listed + ", Limits.alpha " + limits.alpha() + ", valueBytes " + limits.valueBytes()
                + ", frameBytes " + limits.frameBytes()
                + (Boolean.FALSE.equals(options.allowBootstrap) ? DiscoveryRules.NO_BOOTSTRAP : "");
        this.self = new DiscoveryResponse.Empty(
                joinConfig.cluster(),
                Address.plain(joinConfig.address()),
                options.transport().certifiedNode(),
                shared,
                joinConfig.zone(),
                settings.isWitness(),
                // No two runs start at the same readings of both clocks.
                new SplittableRandom(time.currentTimeMillis() * 1_000_003 ^ time.nanoTime()).nextLong() | 1);
        this.needsInit = !StartCheck.bootstrapsByItself(options);
        this.responder = new DiscoveryResponder(options.group, self, directory, approval, this::reason, time);
        this.transport =
                new EarlyTransport(options.transport(), options.listenAddress(), limits.frameBytes(), responder);
        this.requests = new DiscoveryRequests(transport, options.group, self.address());
        this.startNanos = time.nanoTime();
        this.roundNanos = startNanos;
        this.polledNanos = startNanos;
    }

    /** {@return why the node is still waiting} Any thread may call this. */
    public String reason() {
        return reason;
    }

    /** {@return the status of the waiting node} Any thread may call this. */
    NodeStatusBuilder status() {
        return NodeStatus.builder()
                .node(0)
                .cluster(self.cluster())
                .addresses(Map.of(0, self.address()))
                .group(options.group)
                .port(transport.port())
                .bootCount(0)
                .joining(reason)
                .security(new SecurityStatus(
                        transport.certificateStatus(), SecurityStatus.NONE.encryption(), Instant.now()));
    }

    public void close() {
        transport.close();
        directory.release();
    }

    /**
     * {@return the options with which to start; null while the node must wait} Their id is 0 if the directory has one,
     * and their transport is already running.
     *
     * @throws IOException if the directory cannot be read, or the node cannot use the data that has appeared in it
     */
    public @Nullable MemberOptions poll(long nowNanos) throws IOException {
        MemberOptions found = advance(nowNanos);
        if (found == null) {
            return null;
        }
        MemberOptions identified = directory.isStillEmpty() ? found : resumed();
        directory.release();
        return identified;
    }

    private MemberOptions resumed() throws IOException {
        if (settings.hasOpenStore()) {
            throw new IOException(directory + " was empty at the start and has data now, but the state machine opened"
                    + " its store before that. Restart the process, and mount its volumes before it starts");
        }
        reason = "data has appeared in its directory, and it is starting from that data";
        return options.with(copy -> copy.transport = transport);
    }

    private @Nullable MemberOptions advance(long nowNanos) throws IOException {
        // Time in which the process was paused does not count as listening.
        listenedNanos += Math.min(nowNanos - polledNanos, PAUSE_NANOS_MIN);
        polledNanos = nowNanos;
        CompletableFuture<DiscoveryRequests.Outcome> requested = idRequest;
        if (requested != null) {
            return requested.isDone() ? onId(requested.join()) : null;
        } else if (!isInRound && !isRoundDue(nowNanos)) {
            return null;
        } else if (!isInRound && !directory.isStillEmpty()) {
            return resumed();
        } else if (!isInRound) {
            isInRound = true;
            roundNanos = nowNanos;
            membersAtRound = responder.members();
            approvedAtRound = approval.take();
            round.clear();
        }
        Stream.concat(listed.stream(), responder.members().stream())
                .filter(address -> !address.equals(self.address()))
                .forEach(address -> round.computeIfAbsent(address, to -> requests.send(to, approvedAtRound)));
        boolean isComplete = round.values().stream().allMatch(CompletableFuture::isDone);
        return isComplete || nowNanos - roundNanos >= ROUND_NANOS ? evaluate(isComplete, nowNanos) : null;
    }

    /**
     * A new member ends the pause, because it has just bootstrapped the cluster or shows where the cluster is. So does
     * an approval.
     */
    private boolean isRoundDue(long nowNanos) {
        return nowNanos - roundNanos >= 0 || !membersAtRound.containsAll(responder.members()) || approval.isPending();
    }

    private @Nullable MemberOptions evaluate(boolean isComplete, long nowNanos) throws WireException {
        Map<String, DiscoveryRequests.Outcome> outcomes = new TreeMap<>();
        round.forEach((address, request) -> outcomes.put(
                address, request.getNow(new DiscoveryRequests.Outcome(null, address + " has not responded"))));
        DiscoveryRules rules = new DiscoveryRules(options.group, options.limits, self, listed, outcomes);
        DiscoveryRules.Decision decision = rules.decide();
        boolean hasListened = listenedNanos >= LISTEN_NANOS;
        List<Long> runs = hasListened && decision instanceof DiscoveryRules.Bootstrap bootstrap
                ? bootstrap.emptyMajority()
                : List.of();
        approval.offer(runs, rules.hasFoundVoter());
        if (isComplete || decision instanceof DiscoveryRules.Join) {
            isInRound = false;
            roundNanos = nowNanos + Math.min(PAUSE_NANOS_MAX, PAUSE_NANOS_MIN + (nowNanos - startNanos) / 20);
        }
        if (decision instanceof DiscoveryRules.Wait wait) {
            reason = wait.reason();
        } else if (decision instanceof DiscoveryRules.Join join) {
            if (self.certifiedNode() != 0) {
                return joined(self.certifiedNode(), join.member());
            }
            idRequest = requests.send(join.leaderAddress(), true);
        } else if (decision instanceof DiscoveryRules.Bootstrap bootstrap) {
            boolean follows = !bootstrap.isFirst()
                    && (!needsInit
                            || approval.mayFollow()
                            || bootstrap.emptyMajority().isEmpty());
            if (follows || (hasListened && runs.equals(approvedAtRound))) {
                LOG.info(
                        "{} {} bootstraps the new cluster {} with {}",
                        settings.kind(),
                        bootstrap.node(),
                        PeerText.quoted(self.cluster()),
                        listed);
                return identified(bootstrap.node(), bootstrap.bootstrapRecord(), List.of());
            }
            if (needsInit) {
                reason = waitsForInit(bootstrap.isFirst() ? "all" : "most");
            } else {
                reason = "all listed directories are empty, and it is listening for other members before it bootstraps";
                approval.approveOffer(); // The next round passes the approval on to nodes that need one.
            }
            if (!hasListened) {
                roundNanos = nowNanos + Math.min(roundNanos - nowNanos, LISTEN_NANOS - listenedNanos);
            }
        }
        return null;
    }

    private String waitsForInit(String howMany) {
        boolean needsGroup = options.group != 1 && options.group != BootstrapConfig.CATALOG;
        return howMany
                + " listed directories are empty. If the cluster has had data, check the volumes and the data paths."
                + " If it is new, create it with `paxos init --at " + self.address()
                + (needsGroup ? " --group " + options.group : "") + "`";
    }

    private @Nullable MemberOptions onId(DiscoveryRequests.Outcome outcome) {
        idRequest = null;
        String problem = outcome.response() == null ? outcome.failure() : "the member has restarted";
        if (outcome.response() instanceof DiscoveryResponse.Initialized member
                && member.cluster().equals(self.cluster())) {
            if (member.assigned() != 0) {
                return joined(member.assigned(), member);
            }
            problem = PeerText.oneLine(member.problem());
        }
        reason = "the cluster has not assigned an id: " + problem;
        return null;
    }

    private MemberOptions joined(int node, DiscoveryResponse.Initialized member) {
        LOG.info("{} {} joins the running cluster {}", settings.kind(), node, PeerText.quoted(self.cluster()));
        return identified(node, member.view().bootstrapRecord(), member.view().contacts());
    }

    private MemberOptions identified(int node, Bytes bootstrapRecord, List<Contact> contacts) {
        reason = "it has id " + node + " and is initializing its directory";
        return options.with(copy -> {
            copy.join(node, joinConfig.found(bootstrapRecord, contacts));
            copy.transport = transport;
        });
    }
}
