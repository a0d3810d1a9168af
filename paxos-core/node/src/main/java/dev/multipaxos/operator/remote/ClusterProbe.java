package dev.multipaxos.operator.remote;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.ClusterSurvey.Entry;
import dev.multipaxos.util.Completions;
import dev.multipaxos.util.Delays;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Description;
import dev.multipaxos.wire.client.ClientMessage.Unrouted;
import dev.multipaxos.wire.stored.BackupHeader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Discovers the members of one cluster. Each search for the members is called a survey. A survey contacts all known
 * addresses in parallel, and then contacts the addresses listed in the responses. The probe remembers the members
 * between surveys, so it still finds the cluster even if all members at the seed addresses (the addresses given
 * initially) have been replaced. The probe stays bound to the cluster that responded first. A member whose address
 * fails or stays silent is also contacted through the first member that has responded. Any thread may call the methods.
 */
public final class ClusterProbe {
    /** The maximum extra time that slower members get after the first healthy member has responded. */
    private static final long GRACE_NANOS_MAX = 500_000_000L;

    private static final long SLOW_FAILURE_NANOS = 3_000_000_000L;

    /** How long an address may stay silent before its member is also contacted through a relay. */
    private static final long HEAD_START_MILLIS = 100;

    /** The failure text for a member that has responded, but has no status because the survey did not request one. */
    static final String NOT_REQUESTED = "the status was not requested";

    /** Thrown if all responses came from nodes that do not belong to the expected cluster. */
    public static final class OtherCluster extends IOException {
        private static final long serialVersionUID = 1;

        OtherCluster(String message) {
            super(message);
        }
    }

    private record Response(
            String address,
            @Nullable Description description,
            @Nullable NodeStatus status,
            String failure,
            @Nullable Unrouted redirect) {
        Response(String address, @Nullable Description description, @Nullable NodeStatus status, String failure) {
            this(address, description, status, failure, null);
        }

        boolean isFromMember() {
            return description != null || redirect != null;
        }
    }

    private record Arrival(Response response, boolean isRelayed) {}

    private final AdminClient requests;
    private final List<String> seeds;
    private volatile List<String> learned = List.of();
    private volatile long cluster = AdminClient.ANY_CLUSTER;
    private final AtomicLong instance = new AtomicLong(InstanceId.UNKNOWN);
    private volatile boolean isCatalog;
    private volatile String expected = "the members that responded before";

    public ClusterProbe(AdminClient requests, List<String> seeds) {
        this.requests = requests;
        this.seeds = seeds.stream().map(String::strip).toList();
    }

    /** Binds the probe to the cluster of a backup, and adds the member addresses recorded in the backup. */
    public void expect(BackupHeader backup, String source) {
        cluster = backup.cluster();
        learnInstance(backup.instanceId());
        learned = backup.members().stream().map(Contact::address).toList();
        expected = source;
    }

    /**
     * Records the cluster's instance id, unless an instance id is already known. This random id distinguishes clusters
     * that were bootstrapped with the same configuration. {@return whether the id can belong to this cluster}
     */
    public boolean learnInstance(long id) {
        return !InstanceId.differ(id, instance.updateAndGet(known -> InstanceId.isKnown(known) ? known : id));
    }

    public long instanceId() {
        return instance.get();
    }

    /**
     * Requests a member's description, and fails if a node of another cluster now uses the address. This check is
     * needed because the connection handshake cannot distinguish clusters that were bootstrapped with the same
     * configuration.
     */
    public CompletableFuture<Description> identify(String member) {
        return requests().describe(member).thenApply(description -> {
            if (!learnInstance(description.instanceId())) {
                throw new PaxosException.Unavailable(member + ": it now belongs to another cluster");
            }
            return description;
        });
    }

    /** {@return a request sender whose requests are accepted only by the members of this cluster} */
    public AdminClient requests() {
        return requests.forCluster(cluster);
    }

    /** {@return whether the last survey found the catalog of a cluster of hosts} */
    public boolean isCatalog() {
        return isCatalog;
    }

    public long graceNanos() {
        return Math.min(GRACE_NANOS_MAX, requests.timeout().toNanos() / 4);
    }

    /** {@return the responding members that have a state machine, the healthiest first; never empty} */
    public List<Entry> sources(IntPredicate awaited) throws IOException {
        ClusterSurvey survey = survey(awaited, true);
        List<Entry> sources = survey.responding().stream()
                .filter(member -> !member.isWitness())
                .toList();
        if (sources.isEmpty()) {
            throw new PaxosException.Unavailable("no member with a state machine is available:" + failures(survey));
        }
        return sources;
    }

    /** {@return a line for each member that sent no status} */
    public static String failures(ClusterSurvey survey) {
        return survey.members().stream()
                .filter(member -> member.status() == null)
                .map(member -> "\n  " + member.reachedAt() + ": " + member.failure())
                .collect(Collectors.joining());
    }

    /**
     * Contacts every address once. Returns when all requests have completed or failed, or after the timeout.
     *
     * @param awaited selects the members that get the full timeout to respond, even if a healthy member has already
     *     responded
     * @param withStatus whether to request each node's status; such a request requires operator permission
     * @throws PaxosException.Unavailable if no node responds
     * @throws PaxosException.InvalidConfiguration if the seeds belong to different clusters
     */
    public ClusterSurvey survey(IntPredicate awaited, boolean withStatus) throws IOException {
        return run(() -> new Round(awaited, withStatus, false));
    }

    /** {@return whether the first member that responds is a host} Fails like {@link #survey}. */
    public boolean findsCatalog() throws IOException {
        run(() -> new Round(id -> false, false, true));
        return isCatalog;
    }

    /**
     * Runs a round, and a second one if the first has failed slowly but before the timeout. That happens if this
     * process starts on a busy machine, because the members close a connection whose handshake takes too long.
     */
    private ClusterSurvey run(Supplier<Round> rounds) throws IOException {
        long startNanos = System.nanoTime();
        long deadline = startNanos + requests.timeout().toNanos();
        try {
            return rounds.get().run(deadline);
        } catch (PaxosException.Unavailable e) {
            long now = System.nanoTime();
            if (now - startNanos < SLOW_FAILURE_NANOS || deadline - now < SLOW_FAILURE_NANOS) {
                throw e;
            }
            return rounds.get().run(deadline);
        }
    }

    /** One survey. Owned by the calling thread. */
    private final class Round {
        private final IntPredicate awaited;
        private final boolean withStatus;
        private final boolean wasPinned = cluster != AdminClient.ANY_CLUSTER;
        private final BlockingQueue<Arrival> arrivals = new LinkedBlockingQueue<>();
        private final Set<String> contacted = new LinkedHashSet<>();
        private final Map<String, Response> responses = new LinkedHashMap<>();
        private final List<Description> descriptions = new ArrayList<>();
        // For each address that has not been tried through a relay, a future that completes when that is due.
        private final Map<String, CompletableFuture<Boolean>> relaysDue = new LinkedHashMap<>();
        private final Set<String> relaying = new HashSet<>(); // The addresses that await a response through a relay.
        // The addresses at which their own member has responded. The transport's threads add to this set.
        private final Set<String> reached = ConcurrentHashMap.newKeySet();
        // The codes of the failed requests. The transport's threads add to this set.
        private final Set<ErrorCode> errorCodes = ConcurrentHashMap.newKeySet();
        private String gateway = ""; // The first address at which a member has responded, or empty.
        private final boolean endsAtFirstResponse;
        private String foreign = ""; // The address of a node that belongs to another cluster, or empty.

        Round(IntPredicate awaited, boolean withStatus, boolean endsAtFirstResponse) {
            this.endsAtFirstResponse = endsAtFirstResponse;
            this.awaited = awaited;
            this.withStatus = withStatus;
        }

        ClusterSurvey run(long deadline) throws IOException {
            long graceEnd = deadline;
            contact(seeds);
            contact(learned);
            while ((responses.size() < contacted.size() || !relaying.isEmpty())
                    && (!endsAtFirstResponse || descriptions.isEmpty())) {
                Arrival arrival = Waits.poll(arrivals, lacksAwaited() ? deadline : graceEnd);
                if (arrival == null) {
                    break;
                }
                if (counts(arrival) && accept(arrival.response()) && graceEnd - System.nanoTime() > graceNanos()) {
                    graceEnd = System.nanoTime() + graceNanos();
                }
                startRelays();
            }
            if (descriptions.isEmpty()) {
                if (!foreign.isEmpty()) {
                    throw new OtherCluster(foreign + " belongs to a different cluster than "
                            + (foreign.equals(expected) ? "before" : expected));
                }
                List<Unrouted> redirects = responses.values().stream()
                        .map(Response::redirect)
                        .filter(Objects::nonNull)
                        .toList();
                String name = requests.name();
                if (name != null && isUnknownToMajority(redirects)) {
                    throw new PaxosException.NotHere("there is no group named " + PeerText.quoted(name), List.of());
                }
                PaxosException failure = new PaxosException.Unavailable((redirects.isEmpty()
                                ? "no member responded within " + Waits.text(requests.timeout())
                                : "no responding host runs the group")
                        + ":"
                        + contacted.stream()
                                .map(address -> "\n  " + address + ": " + failure(address))
                                .collect(Collectors.joining()));
                errorCodes.forEach(code -> code.attachTo(failure));
                throw redirects.isEmpty() ? ErrorCode.NO_RESPONSE.attachTo(failure) : failure;
            }
            ClusterSurvey survey = result();
            learned = survey.members().stream()
                    .map(Entry::address)
                    .filter(address -> !address.isEmpty())
                    .toList();
            return survey;
        }

        /**
         * Returns whether a majority of the hosts has responded, and none of them knows the group. One host's response
         * is not enough, because its copy of the catalog may be outdated.
         */
        private static boolean isUnknownToMajority(List<Unrouted> redirects) {
            long hosts =
                    redirects.stream().map(Unrouted::reason).distinct().count(); // The reason includes the host id.
            return !redirects.isEmpty()
                    && redirects.stream()
                            .allMatch(redirect -> redirect.unknown()
                                    && 2 * hosts > redirect.addresses().size());
        }

        private void contact(Collection<String> addresses) {
            for (String address : addresses) {
                if (contacted.add(address)) {
                    CompletableFuture<Boolean> relayDue = new CompletableFuture<>();
                    long headStartMillis = requests.routes().isRelayed(address) ? 0 : HEAD_START_MILLIS;
                    relaysDue.put(
                            address, Delays.completeOnTimeout(relayDue, true, headStartMillis, TimeUnit.MILLISECONDS));
                    CompletableFuture<?> unused = describeDirectly(address)
                            .whenComplete((response, failure) -> relayDue.complete(failure != null))
                            .thenCompose(response -> onDescribed(address, response))
                            .handle((response, failure) -> arrive(address, response, failure, false));
                }
            }
        }

        private boolean arrive(
                String address, @Nullable Response response, @Nullable Throwable failure, boolean isRelayed) {
            String why = failure == null ? "" : Waits.reason(address, failure);
            if (failure != null) {
                errorCodes.addAll(ErrorCode.attachedTo(Completions.unwrap(failure)));
            }
            return arrivals.add(
                    new Arrival(response == null ? new Response(address, null, null, why) : response, isRelayed));
        }

        /** Contacts an address itself, even if it has needed a relay before, and updates its route. */
        private CompletableFuture<ClientMessage> describeDirectly(String address) {
            MemberRoutes routes = requests.routes();
            MemberRoute route = routes.isRelayed(address) ? MemberRoute.direct(address) : routes.to(address);
            CompletableFuture<ClientMessage> described;
            try {
                described = requests.describeOrRedirect(address, route);
            } catch (IllegalArgumentException malformed) {
                if (seeds.contains(address)) {
                    throw new PaxosException.InvalidConfiguration(List.of(String.valueOf(malformed.getMessage())));
                }
                return CompletableFuture.failedFuture(malformed);
            }
            return described
                    .exceptionallyCompose(failure -> route.member() == 0
                            ? CompletableFuture.failedFuture(failure)
                            : requests.describeOrRedirect(address, MemberRoute.direct(address)))
                    .thenApply(response -> {
                        if (isOwnResponse(address, response)) {
                            reached.add(address);
                            routes.onDirect(address);
                        } else if (response instanceof Description other
                                && !other.addresses().containsValue(address)) {
                            routes.bind(address, requests.processOf(other.node()));
                        }
                        return response;
                    });
        }

        /** {@return whether a response comes from the member that is listed at the address} */
        private static boolean isOwnResponse(String address, ClientMessage response) {
            return response instanceof Description responder
                    ? address.equals(responder.addresses().get(responder.node()))
                    : response instanceof Unrouted redirect
                            && redirect.addresses().contains(address);
        }

        /** Arranges a request through the gateway for each address that has not responded. */
        private void startRelays() {
            String through = gateway;
            if (through.isEmpty()) {
                return;
            }
            relaysDue.forEach((address, due) -> {
                boolean hasRespondedElsewhere = descriptions.stream().anyMatch(known -> isOwnResponse(address, known));
                if (!hasResponded(address) && !hasRespondedElsewhere) {
                    relaying.add(address);
                    CompletableFuture<?> unused = due.thenCompose(isDue -> isDue
                                    ? relay(through, address)
                                    : CompletableFuture.<Response>failedFuture(new CancellationException()))
                            .handle((response, failure) -> arrive(address, response, failure, true));
                }
            });
            relaysDue.clear();
        }

        private CompletableFuture<Response> relay(String through, String address) {
            return requests.routeThrough(through, address)
                    .thenCompose(route -> requests.describeOrRedirect(address, route)
                            .thenCompose(response -> {
                                // A transport that cannot relay lets the gateway respond for itself.
                                if (response instanceof Description responder
                                        && requests.processOf(responder.node()) != route.member()) {
                                    throw new PaxosException.Unavailable(through + " cannot relay connections");
                                }
                                requests.routes().onRelayed(address, route);
                                if (reached.contains(address)) {
                                    requests.routes().onDirect(address);
                                }
                                return onDescribed(address, response);
                            }));
        }

        private boolean hasResponded(String address) {
            Response response = responses.get(address);
            return response != null && response.isFromMember();
        }

        /** {@return whether an arrival counts} The first success for an address does, or else its own failure. */
        private boolean counts(Arrival arrival) {
            Response response = arrival.response();
            if (arrival.isRelayed() || response.isFromMember()) {
                relaying.remove(response.address());
            }
            return !hasResponded(response.address()) && (response.isFromMember() || !arrival.isRelayed());
        }

        private CompletableFuture<Response> onDescribed(String address, ClientMessage response) {
            if (response instanceof Unrouted redirect) {
                return CompletableFuture.completedFuture(
                        new Response(address, null, null, PeerText.oneLine(redirect.reason()), redirect));
            }
            Description description = AdminClient.expect(address, response, Description.class);
            if (!withStatus) {
                return CompletableFuture.completedFuture(new Response(address, description, null, NOT_REQUESTED));
            }
            return requests.status(address)
                    .handle((status, failure) -> new Response(
                            address, description, status, failure == null ? "" : Waits.reason(address, failure)));
        }

        /** Records a response. {@return whether it comes from a healthy member with a state machine} */
        private boolean accept(Response response) throws IOException {
            String address = response.address();
            Description description = response.description();
            if (description != null && !isOfThisCluster(address, description)) {
                foreign = address;
                responses.put(address, new Response(address, null, null, "it belongs to another cluster"));
                return false;
            }
            responses.put(address, response);
            if (gateway.isEmpty() && response.isFromMember()) {
                gateway = address;
            }
            if (response.redirect() != null) {
                contact(response.redirect().addresses());
            }
            if (description == null) {
                return false;
            }
            descriptions.add(description);
            isCatalog =
                    BootstrapConfigCodec.decode(description.bootstrapRecord()).group() == BootstrapConfig.CATALOG;
            contact(description.addresses().values());
            NodeStatus status = response.status();
            return description.leader() != 0
                    && description.members().contains(description.node())
                    && !isWitness(description.node())
                    && (!withStatus || (status != null && status.health().isReady()));
        }

        private boolean isOfThisCluster(String address, Description description) {
            long id = BootstrapConfigCodec.clusterId(description.bootstrapRecord());
            if (cluster == AdminClient.ANY_CLUSTER) {
                cluster = id;
                expected = address;
            }
            boolean isSame = id == cluster && learnInstance(description.instanceId());
            if (!isSame && !wasPinned && seeds.contains(address)) {
                throw new PaxosException.InvalidConfiguration(List.of(expected + " and " + address
                        + " belong to different clusters: specify the members of only one cluster"));
            }
            return isSame;
        }

        private boolean lacksAwaited() {
            return descriptions.isEmpty()
                    || newest().members().stream().anyMatch(id -> awaited.test(id) && responseOf(id) == null);
        }

        /**
         * Returns the description with the newest membership. A joining, removed or isolated node may report an old
         * membership.
         */
        private Description newest() {
            return descriptions.stream()
                    .max(Comparator.comparingLong(Description::version)
                            .thenComparing(description -> description.isSettled())
                            .thenComparing(description -> !description.stale())
                            .thenComparing(description -> description.leader() == description.node())
                            .thenComparing(description -> description.leader() != 0))
                    .orElseThrow();
        }

        private ClusterSurvey result() {
            Description newest = newest();
            List<Entry> members = new ArrayList<>();
            for (int id : newest.members()) {
                String address = newest.addresses().getOrDefault(id, "");
                Response response = responseOf(id);
                members.add(
                        response == null
                                ? new Entry(id, address, address, isWitness(id), null, failure(address))
                                : new Entry(
                                        id,
                                        address,
                                        response.address(),
                                        isWitness(id),
                                        response.status(),
                                        response.failure()));
            }
            return new ClusterSurvey(members, newest.leader(), newest.isSettled());
        }

        /**
         * {@return the best response from a node} The first preference is a response that includes a status. The second
         * preference is a response from the node's own address.
         */
        private @Nullable Response responseOf(int id) {
            String own = newest().addresses().getOrDefault(id, "");
            return responses.values().stream()
                    .filter(response -> response.description() != null
                            && response.description().node() == id)
                    .max(Comparator.comparing((Response response) -> response.status() != null)
                            .thenComparing(response -> response.address().equals(own)))
                    .orElse(null);
        }

        private boolean isWitness(int id) {
            return descriptions.stream()
                    .flatMap(description -> description.contacts().stream())
                    .anyMatch(contact -> contact.node() == id && contact.kind() == Contact.Kind.WITNESS);
        }

        private String failure(String address) {
            Response response = responses.get(address);
            if (response == null) {
                return address.isEmpty() ? "its address is not known" : "the request timed out";
            }
            return response.description() == null
                    ? response.failure()
                    : "node " + Objects.requireNonNull(response.description()).node() + " responds at this address";
        }
    }

    /** {@return the last slot that a member has executed, or 0 if it has not responded} */
    public static long executedSlot(ClusterSurvey.Entry member) {
        return member.status() == null ? 0 : member.status().log().executedSlot();
    }
}
