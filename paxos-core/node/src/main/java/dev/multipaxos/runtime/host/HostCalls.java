package dev.multipaxos.runtime.host;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupType;
import dev.multipaxos.Members;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.base.loop.NodeThread;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.cluster.membership.AutomaticMembership;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.runtime.host.catalog.CatalogMachine;
import dev.multipaxos.runtime.state.execution.CallFuture;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.CatalogCommand.CatalogResult;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles the application's requests to a host: changes to the catalog, and calls to groups that are not open yet. No
 * method blocks, and futures are completed on callback threads. Thread-safe.
 */
public final class HostCalls {

    /** The maximum time that a call waits for groups to move. The moves continue even after the call has timed out. */
    private static final Duration MOVE_DEADLINE = Duration.ofHours(1);

    /**
     * The number of election timeouts for which calls wait for the catalog to switch from format 1 to format 2. Format
     * 2 adds the hosts' zones and roles, and lets a group change its number of replicas.
     */
    private static final int UPGRADE_ELECTIONS = 8;

    private static final int REPLICAS = GroupEntry.REPLICAS_DEFAULT;
    private static final int RETRY_HEARTBEATS = 4;

    private final HostLoop loop;
    private final HostAssembly host;
    private final Catalog catalog;
    private final BooleanSupplier isExecuting;
    private final Map<String, Integer> early = new ConcurrentHashMap<>(); // Waiting calls per unopened group.
    private final EarlyCalls earlyCalls = new EarlyCalls();
    private final AtomicReference<@Nullable Long> upgradeDueNanos = new AtomicReference<>();

    HostCalls(HostLoop loop, HostAssembly host) {
        this.loop = loop;
        this.host = host;
        this.catalog = host.catalog();
        this.isExecuting = () -> NodeThread.isDoing(host.workerPools().apply());
    }

    /** Implements {@link dev.multipaxos.PaxosHost#create}. If {@code replicas} is 0, the default applies. */
    public CompletableFuture<Integer> create(GroupType<?, ?, ?> type, String name, int replicas) {
        return admitAndRun(() -> afterFirstUpgrade()
                .thenCompose(ignored -> replicas(replicas))
                .thenCompose(count -> propose(
                        () -> new CatalogCommand.Create(type.name(), name, count, reachableHosts(), replicas == 0)))
                .thenApply(id -> {
                    GroupEntry entry = catalog.group(id); // Format 1 does not check an existing group's replica count.
                    if (replicas != 0 && entry != null && !catalog.isUpgraded() && entry.wanted() != replicas) {
                        throw new PaxosException.NotExecuted(CatalogMachine.otherSize(entry, replicas));
                    }
                    return id;
                }));
    }

    /**
     * Waits for the catalog to switch to format 2, so that the first groups of a new cluster are placed with regard to
     * zones and witnesses. The switch cannot happen while a host of an old catalog is down. The wait therefore has a
     * deadline. All calls share that deadline, so that only the first calls after a start are delayed.
     */
    private CompletableFuture<Boolean> afterFirstUpgrade() {
        if (catalog.isUpgraded()) {
            return CompletableFuture.completedFuture(true);
        }
        return current(host.timing().callDeadline()).thenCompose(ignored -> {
            upgradeDueNanos.compareAndSet(null, upgradeDeadlineNanos());
            return await(catalog::isUpgraded, Objects.requireNonNull(upgradeDueNanos.get()));
        });
    }

    private long upgradeDeadlineNanos() {
        return deadlineNanos(host.timing().electionTimeout().multipliedBy(UPGRADE_ELECTIONS));
    }

    /** Proposes a command that needs format 2 of the catalog. */
    private CompletableFuture<Integer> proposeUpgraded(String call, Supplier<CatalogCommand> command) {
        return proposeAt(FeatureLevels.HOSTS, catalog::isUpgraded, call, command);
    }

    /** Proposes a command that needs format 3 of the catalog. */
    private CompletableFuture<Integer> proposePlacement(CatalogCommand command) {
        return proposeAt(
                FeatureLevels.PLACEMENT, loop.catalog()::hasThirdFormat, "naming a group's hosts", () -> command);
    }

    private CompletableFuture<Integer> proposeAt(
            FeatureLevels needed, BooleanSupplier isReached, String call, Supplier<CatalogCommand> command) {
        return current(host.timing().callDeadline())
                .thenCompose(ignored -> isReached.getAsBoolean()
                        ? CompletableFuture.<@Nullable Void>completedFuture(null)
                        : awaitLevel(needed, isReached, call))
                .thenCompose(ignored -> propose(command));
    }

    private CompletableFuture<@Nullable Void> awaitLevel(FeatureLevels needed, BooleanSupplier isReached, String call) {
        return await(isReached, upgradeDeadlineNanos(), () -> {
            if (!isReached.getAsBoolean()) {
                throw new PaxosException.NotExecuted(call + " is not available until all hosts have been running at"
                        + " the same time with a library of feature level " + needed.level() + " or higher"
                        + host.catalogNode().assembly().featureLevelUpgrade().blockingMembers().entrySet().stream()
                                .map(one -> "; host " + one.getKey() + " " + one.getValue())
                                .collect(Collectors.joining())
                        + ": upgrade and start them, or retire those that are lost");
            }
            return null;
        });
    }

    /** Implements {@link dev.multipaxos.PaxosHost#create(GroupType, String, Collection)}, also for a restore. */
    public CompletableFuture<Integer> create(CatalogCommand.CreatePlaced wanted) {
        return admitAndRun(() -> proposePlacement(wanted));
    }

    /** Implements {@link dev.multipaxos.PaxosGroup#setHosts}. The hosts must be in ascending order. */
    public CompletableFuture<Integer> setHosts(String name, List<Integer> hosts) {
        return admitAndRun(() -> proposePlacement(new CatalogCommand.Place(name, hosts))
                .thenCompose(id -> moved(id, name, entry -> entry.hosts().equals(hosts))));
    }

    /** Implements {@link dev.multipaxos.PaxosGroup#hosts}. */
    public CompletableFuture<List<Integer>> hostsOf(String name) {
        return admitAndRun(() -> current(host.timing().callDeadline()).thenApply(ignored -> {
            GroupEntry entry = catalog.group(name);
            return entry == null || entry.ending() ? List.of() : entry.holders();
        }));
    }

    /**
     * Returns the requested number of replicas, or by default one per host, up to three. While the catalog has format
     * 1, a group cannot gain replicas later, so overlooking a host would leave the group too small permanently. The
     * hosts are therefore counted only after the local catalog has caught up, and hosts that are still joining are
     * included.
     */
    private CompletableFuture<Integer> replicas(int wanted) {
        if (wanted > 0 || hosts().size() >= REPLICAS) {
            return CompletableFuture.completedFuture(wanted > 0 ? wanted : REPLICAS);
        }
        return current(host.timing().callDeadline())
                .thenApply(ignored -> (int) Stream.concat(
                                hosts().stream(), reachableHosts().stream().filter(id -> catalog.host(id) == null))
                        .distinct()
                        .limit(REPLICAS)
                        .count());
    }

    /** Creates a group that an operator restores. */
    CompletableFuture<Integer> createSeeded(CatalogCommand.Create wanted) {
        return admitAndRun(() -> proposeUpgraded(
                "a restore into a running cluster",
                () -> new CatalogCommand.Create(
                        wanted.type(),
                        wanted.name(),
                        wanted.replicas(),
                        reachableHosts(),
                        wanted.isDefault(),
                        wanted.seed())));
    }

    /** Implements {@link dev.multipaxos.PaxosHost#liveStores}. The list is read between two changes of the catalog. */
    public CompletableFuture<Set<Integer>> liveStores() {
        return admitAndRun(() -> host.catalogNode()
                .read(
                        Freshness.of(Consistency.LINEARIZABLE),
                        at -> loop.groupReconciler().liveStores(),
                        host.timing().callDeadline())
                .exceptionallyCompose(this::explained));
    }

    /** Implements {@link dev.multipaxos.PaxosHost#remove}. */
    public CompletableFuture<Integer> remove(String name, boolean force) {
        return admitAndRun(() -> propose(() -> new CatalogCommand.Remove(name, force))
                .thenCompose(id -> until(
                        id,
                        () -> catalog.group(id) == null
                                && loop.groupReconciler().get(id) == null,
                        host.timing().callDeadline(),
                        () -> "group \"" + name + "\" is still being removed; its name becomes available when"
                                + " a majority of its hosts have learned of the removal. If"
                                + " those hosts are permanently lost, use forceRemove")));
    }

    /** Implements {@link dev.multipaxos.PaxosGroup#move}. */
    public CompletableFuture<Integer> move(String name, int from, int to) {
        return admitAndRun(() -> current(host.timing().callDeadline())
                .thenRun(() -> checkRenewal(name, from, to))
                .thenCompose(ignored -> propose(() -> new CatalogCommand.Move(name, from, to)))
                .thenCompose(id -> moved(
                        id,
                        name,
                        entry -> entry.hosts().contains(to) || !entry.hosts().contains(from))));
    }

    /** Implements {@link dev.multipaxos.PaxosGroup#setReplicas}. */
    public CompletableFuture<Integer> setReplicas(String name, int replicas) {
        checkReplicas(replicas);
        return admitAndRun(() -> proposeUpgraded(
                        "setReplicas", () -> new CatalogCommand.Resize(name, replicas, reachableHosts()))
                .thenCompose(id -> moved(id, name, entry -> entry.hosts().size() == replicas)));
    }

    /** Throws an {@link IllegalArgumentException} if a group cannot have this number of replicas. */
    public static void checkReplicas(int replicas) {
        if (replicas < 1 || replicas > GroupEntry.REPLICAS_MAX) {
            throw new IllegalArgumentException(
                    "replicas " + replicas + " must be between 1 and " + GroupEntry.REPLICAS_MAX);
        }
    }

    /** Implements {@link dev.multipaxos.PaxosGroup#cancelMove}. */
    public CompletableFuture<Boolean> cancelMove(String name) {
        return admitAndRun(() -> proposeUpgraded("cancelMove", () -> new CatalogCommand.Cancel(name))
                .thenCompose(id -> {
                    GroupEntry now = catalog.group(id);
                    return now == null
                            ? CompletableFuture.completedFuture(id)
                            : moved(id, name, entry -> entry.hosts().equals(now.hosts()));
                })
                .thenApply(id -> id != 0));
    }

    /**
     * Waits until a group has stopped moving. Fails if a new replica has stopped, or if a later request has cancelled
     * or replaced the caller's change.
     */
    private CompletableFuture<Integer> moved(int id, String name, Predicate<GroupEntry> isAsRequested) {
        Supplier<String> unfinished = () -> "group \"" + name + "\" is still moving: it needs a majority of its former"
                + " hosts, and all of its new hosts. If a new host is lost, call cancelMove or retire";
        AtomicReference<@Nullable GroupEntry> failed = new AtomicReference<>(); // The catalog may soon forget it.
        BooleanSupplier hasEnded = () -> {
            GroupEntry entry = catalog.group(id);
            if (entry != null
                    && entry.failure().exists()
                    && (entry.awaitsFailedReplica() || !isAsRequested.test(entry))) {
                failed.compareAndSet(null, entry);
            }
            return failed.get() != null || !isMoving(id);
        };
        return until(id, hasEnded, MOVE_DEADLINE, unfinished).thenCompose(ignored -> {
            GroupEntry entry = catalog.group(id);
            GroupEntry atFailure = failed.get();
            if (atFailure != null && atFailure.awaitsFailedReplica()) {
                throw moveFailed(atFailure, false);
            } else if (atFailure != null) { // A retry gets a new replica only after the cancellation is complete.
                return await(() -> !isMoving(id), deadlineNanos(host.timing().callDeadline()))
                        .thenCompose(isBack -> CompletableFuture.failedFuture(moveFailed(atFailure, isBack)));
            } else if (entry != null && !entry.ending() && !isAsRequested.test(entry)) {
                throw new PaxosException.NotExecuted("the change of group \"" + name + "\" was cancelled or replaced"
                        + " by a later one; the group is on hosts " + entry.hosts());
            }
            return CompletableFuture.completedFuture(id);
        });
    }

    private static PaxosException moveFailed(GroupEntry entry, boolean isBack) {
        String failed = "the move of group " + PeerText.quoted(entry.name()) + " has failed, because "
                + entry.failure().describe();
        if (entry.awaitsFailedReplica()) {
            return new PaxosException.OutcomeUnknown(
                    failed + ". The move continues when that host restarts; or move the replica on to another host");
        }
        return isBack
                ? new PaxosException.NotExecuted(failed + ". The group stays on hosts " + entry.hosts())
                : new PaxosException.OutcomeUnknown(failed + ". The group is returning to hosts " + entry.hosts()
                        + ". If it has no majority without that replica, it waits until that host restarts");
    }

    /** Waits for the moves of many groups, and fails if a new replica of one of the selected groups stops. */
    private CompletableFuture<Integer> allMoved(
            int moves, BooleanSupplier isDone, Predicate<GroupEntry> isSelected, Supplier<String> unfinished) {
        AtomicReference<@Nullable GroupEntry> failed = new AtomicReference<>();
        BooleanSupplier hasEnded = () -> {
            catalog.failedMoves().filter(isSelected).findFirst().ifPresent(failed::set);
            return failed.get() != null || isDone.getAsBoolean();
        };
        return until(moves, hasEnded, MOVE_DEADLINE, unfinished).thenApply(ignored -> {
            GroupEntry entry = failed.get();
            if (entry != null) {
                throw new PaxosException.OutcomeUnknown(
                        moveFailed(entry, false).getMessage() + ". The other moves continue");
            }
            return moves;
        });
    }

    /**
     * Checks that a replica can safely be rebuilt. A caller requests a rebuild by moving the replica to the host that
     * already holds it. The host deletes its replica before rebuilding it. The deletion would destroy the group unless
     * the other replicas form a majority.
     */
    private void checkRenewal(String name, int from, int to) {
        GroupEntry entry = catalog.group(name);
        if (from == to && entry != null) {
            List<Integer> others = entry.hosts().stream()
                    .filter(id -> id != from && reachableHosts().contains(id))
                    .toList();
            if (others.size() < entry.quorums().phase1()) {
                throw new PaxosException.NotExecuted("host " + from + " refuses to delete its replica of group \""
                        + name + "\": of its hosts " + entry.hosts() + ", the only other reachable ones are " + others
                        + ", which are not a majority. Bring the others back first");
            }
        }
    }

    /**
     * A move counts as complete only when the catalog records it as finished and this host has also applied that
     * change. This ensures that the caller's next call sees the result.
     */
    private boolean isMoving(int id) {
        GroupEntry entry = catalog.group(id);
        HostedGroup<?, ?, ?> here = loop.groupReconciler().get(id);
        return (entry != null && entry.isMoving())
                || (here != null && !here.entry().equals(entry));
    }

    /** Implements {@link dev.multipaxos.PaxosGroup#prefer}. */
    public CompletableFuture<Integer> prefer(String name, int leader) {
        return admitAndRun(() -> propose(() -> new CatalogCommand.Prefer(name, leader)));
    }

    /** Implements {@link dev.multipaxos.PaxosHost#retire}. */
    public CompletableFuture<Integer> retire(int id) {
        return admitAndRun(() -> current(host.timing().callDeadline())
                .thenCompose(ignored -> catalog.host(id) != null || hosts().contains(id)
                        ? makeRoomForSuccessor(id)
                                .thenCompose(members -> propose(() -> new CatalogCommand.Retire(id, reachableHosts())))
                        : CompletableFuture.failedFuture(new PaxosException.NotExecuted(
                                "there is no host " + id + "; the hosts are " + hosts())))
                .thenCompose(moves -> allMoved(
                        moves,
                        () -> isGone(id),
                        entry -> entry.on(id) != null && entry.awaitsFailedReplica(),
                        () -> catalog.leaving(id) + " groups have yet to leave host " + id
                                + ": to move, a group needs its new host and a majority of its current hosts")));
    }

    /**
     * Removes the vote of a lost host before its groups move, if a new host is waiting. The leader adds no voter while
     * a member is unreachable, and the groups might have no other host to move to.
     */
    private CompletableFuture<?> makeRoomForSuccessor(int lost) {
        Set<Integer> connected = host.catalogNode().gate().connected();
        boolean hasSuccessor = automaticMembership().join() != null && !hosts().containsAll(connected);
        connected.add(host.self());
        HostEntry entry = catalog.host(lost);
        boolean isRefused = entry != null
                && entry.successor() == 0
                && !catalog.placedOn(lost).isEmpty();
        if (!hasSuccessor
                || isRefused
                || connected.contains(lost)
                || !hosts().contains(lost)
                || !loop.catalog()
                        .replicas()
                        .whyNeeded(lost, connected::contains)
                        .isEmpty()) {
            return CompletableFuture.completedFuture(hosts());
        }
        return Members.by(host.catalogNode()::changeMembers)
                .withDeadline(host.timing().callDeadline())
                .remove(lost)
                .future();
    }

    private AutomaticMembership automaticMembership() {
        return loop.catalog().automaticMembership();
    }

    /**
     * Returns whether a host has been removed and its groups have left it. Normally the catalog's log shows this.
     * However, a host that is retiring itself may never read its own removal in the log. A peer may first refuse the
     * host as a removed member, and that refusal stops the host.
     */
    private boolean isGone(int id) {
        StopReason why = loop.stopReason();
        return (host.catalogNode().replica().register().isRemoved(id) && catalog.leaving(id) == 0)
                || (id == host.self()
                        && why != null
                        && why.cause() instanceof PaxosException.StorageRefused refused
                        && refused.reason() == PaxosException.StorageRefused.Reason.REMOVED);
    }

    /** Implements {@link dev.multipaxos.PaxosHost#spread}. */
    public CompletableFuture<Integer> spread() {
        return admitAndRun(() -> current(host.timing().callDeadline()).thenCompose(ignored -> {
            Map<Integer, GroupEntry.Failure> earlier =
                    catalog.failedMoves().collect(Collectors.toMap(GroupEntry::id, GroupEntry::failure));
            return propose(() -> new CatalogCommand.Spread(reachableHosts()))
                    .thenCompose(moves -> allMoved(
                            moves,
                            () -> catalog.moves() == 0,
                            entry -> entry.awaitsFailedReplica()
                                    || !entry.failure().equals(earlier.get(entry.id())),
                            () -> catalog.moves()
                                    + " moves are still in progress: each move needs the new host and a majority of"
                                    + " the group's hosts"));
        }));
    }

    private List<Integer> hosts() {
        return host.catalogNode().status().membership().members();
    }

    private List<Integer> reachableHosts() {
        Set<Integer> reachableHosts = host.catalogNode().gate().connected();
        // A joining host may not have sent a heartbeat yet.
        reachableHosts.removeIf(id -> catalog.host(id) != null
                && !catalog.isUndescribed(id)
                && !loop.peers().reachable().contains(id));
        reachableHosts.removeIf(
                id -> catalog.host(id) == null && automaticMembership().isKeptWaiting(id));
        reachableHosts.add(host.self());
        return List.copyOf(reachableHosts);
    }

    // ---- calls of a group

    /** {@return the group of this name and type on this host, in any state; null if there is none, or if this
     * host is a witness} */
    @SuppressWarnings("unchecked") // Type names are unique within a host.
    public <S extends StateMachine<C, R>, C, R> @Nullable HostedGroup<S, C, R> find(
            GroupType<S, C, R> type, String name) {
        GroupEntry entry = catalog.group(name);
        return entry == null
                        || !entry.type().equals(type.name())
                        || host.settings().isWitness()
                ? null
                : (HostedGroup<S, C, R>) loop.groupReconciler().get(entry.id());
    }

    /**
     * Calls a group as soon as it runs on this host. The group may have just been created on another host. The
     * waiting calls of a group are made in their original order.
     *
     * @param call receives the group and the remaining time until the deadline
     */
    @SuppressWarnings("unchecked") // A waiting call is made only on a group of its own type.
    public <S extends StateMachine<C, R>, C, R, T> CompletableFuture<T> whenOpen(
            GroupType<S, C, R> type,
            String name,
            Duration deadline,
            BiFunction<HostedGroup.Open<S, C, R>, Duration, CompletableFuture<T>> call) {
        if (deadline.isNegative() || deadline.isZero()) {
            throw new IllegalArgumentException("the deadline must be positive but is " + deadline);
        }
        long deadlineNanos = deadlineNanos(deadline);
        BooleanSupplier isDecided = () -> {
            HostedGroup<S, C, R> group = find(type, name);
            return (!isPlacedHere(type, name) && !isJoining())
                    || (group != null && (group.running() != null || group.failure() != null));
        };
        // A lagging local catalog may still list an earlier group of this name. So bring the catalog up to date before
        // concluding that the group does not run here.
        Supplier<CompletableFuture<Boolean>> decided = () -> awaitInTurn(name, isDecided, deadlineNanos);
        return admitAndRun(() -> {
            CompletableFuture<Boolean> firstWait = (isPlacedHere(type, name)
                            ? decided.get().thenApply(ignored -> true)
                            : CompletableFuture.completedFuture(false))
                    .thenCompose(waited -> waited && isPlacedHere(type, name)
                            ? CompletableFuture.completedFuture(true)
                            : current(left(deadlineNanos)).thenCompose(ignored -> decided.get()));
            EarlyCalls.Key key = new EarlyCalls.Key(type.name(), name);
            EarlyCalls.Call<T> waiting =
                    earlyCalls.add(key, open -> call.apply((HostedGroup.Open<S, C, R>) open, left(deadlineNanos)));
            CompletableFuture<?> unused = openAfter(firstWait, decided, type, name, deadlineNanos)
                    .whenComplete((open, failure) -> {
                        if (failure == null) {
                            earlyCalls.release(key, open);
                        } else {
                            waiting.fail(failure);
                        }
                    });
            return waiting.result;
        });
    }

    /** Makes the calls that still wait for a group that is now open. Precedes each direct call of the group. */
    public void releaseEarlyCalls(GroupType<?, ?, ?> type, String name, HostedGroup.Open<?, ?, ?> open) {
        if (!earlyCalls.isEmpty()) {
            earlyCalls.release(new EarlyCalls.Key(type.name(), name), open);
        }
    }

    /**
     * Finds the open group on a callback thread once a wait has ended. The catalog may assign a replica to this host
     * before that thread runs. The wait is then repeated, until that replica is open.
     */
    private <S extends StateMachine<C, R>, C, R> CompletableFuture<HostedGroup.Open<S, C, R>> openAfter(
            CompletableFuture<Boolean> wait,
            Supplier<CompletableFuture<Boolean>> nextWait,
            GroupType<S, C, R> type,
            String name,
            long deadlineNanos) {
        return wait.thenComposeAsync(
                ignored -> {
                    HostedGroup.Open<S, C, R> open = open(type, name, deadlineNanos);
                    return open != null
                            ? CompletableFuture.completedFuture(open)
                            : openAfter(nextWait.get(), nextWait, type, name, deadlineNanos);
                },
                host.callbacks()::execute);
    }

    private Duration left(long deadlineNanos) {
        return Duration.ofNanos(Math.max(1, deadlineNanos - host.time().nanoTime()));
    }

    /**
     * Waits for a group to open. The limit on waiting calls is the same as the limit on the pending calls of a running
     * group.
     */
    private CompletableFuture<Boolean> awaitInTurn(String name, BooleanSupplier isDecided, long deadlineNanos) {
        int most = HostedGroup.callsMax(host.limits());
        CompletableFuture<Boolean> over = early.merge(name, 1, Integer::sum) > most
                ? CompletableFuture.failedFuture(new PaxosException.Overloaded(most + " calls are waiting for group \""
                        + name + "\" to open (a quarter of Limits.pendingCalls); the call was rejected, try"
                        + " again later"))
                : await(isDecided, deadlineNanos);
        return over.whenComplete(
                (decided, failure) -> early.computeIfPresent(name, (same, count) -> count == 1 ? null : count - 1));
    }

    private boolean isPlacedHere(GroupType<?, ?, ?> type, String name) {
        GroupEntry entry = catalog.group(name);
        return entry != null
                && !entry.ending()
                && entry.type().equals(type.name())
                && entry.on(host.self()) != null
                && !host.settings().isWitness();
    }

    /** {@return the running group, or null if it may still open on this host before the deadline} */
    private <S extends StateMachine<C, R>, C, R> HostedGroup.@Nullable Open<S, C, R> open(
            GroupType<S, C, R> type, String name, long deadlineNanos) {
        HostedGroup<S, C, R> group = find(type, name);
        HostedGroup.Open<S, C, R> open = group == null ? null : group.running();
        Throwable failure = group == null ? null : group.failure();
        if (open != null) {
            return open;
        } else if (failure != null) {
            throw new PaxosException.NodeStopped(
                    "group \"" + name + "\" has stopped on host " + host.self() + ": "
                            + Objects.requireNonNullElse(failure.getMessage(), failure)
                            + "; nothing was executed for this call",
                    failure,
                    false);
        }
        boolean isPlacedHere = isPlacedHere(type, name);
        if (!isPlacedHere && !isJoining()) {
            throw notHere(type, name);
        } else if (deadlineNanos - host.time().nanoTime() > 0) {
            return null;
        } else if (isPlacedHere) {
            throw new PaxosException.Unavailable(
                    "the deadline passed before group \"" + name + "\" was open on host " + host.self()
                            + (group != null && group.awaitsData()
                                    ? "; it waits for the data of a restore. If that restore was interrupted, run it again"
                                    : "; a group that is new on this host waits for a majority of all hosts"));
        }
        throw new PaxosException.Unavailable("the deadline passed while host " + host.self()
                + " was joining its cluster; it has no replica of group \"" + name + "\" yet");
    }

    /** {@return whether this host might still get the groups of a host that it replaces} */
    private boolean isJoining() {
        return !automaticMembership().joining().isEmpty();
    }

    /** {@return the exception for a group that the catalog does not place on this host} */
    public PaxosException.NotHere notHere(GroupType<?, ?, ?> type, String name) {
        GroupEntry entry = catalog.group(name);
        if (entry == null || entry.ending()) {
            return new PaxosException.NotHere("there is no group \"" + name + "\": create it first", List.of());
        } else if (!entry.type().equals(type.name())) {
            return new PaxosException.NotHere(
                    "group \"" + name + "\" is of type \"" + entry.type() + "\", not of " + type, List.of());
        }
        List<Integer> full =
                entry.hosts().stream().filter(id -> !catalog.isWitness(id)).toList();
        return new PaxosException.NotHere(
                "group \"" + name + "\" runs on hosts " + full + ", and this is host " + host.self()
                        + (host.settings().isWitness() ? ", a witness" : ""),
                full);
    }

    // ---- steps

    /** Completes when the local catalog includes every change that was acknowledged before this call. */
    private CompletableFuture<Boolean> current(Duration deadline) {
        return host.catalogNode()
                .read(Freshness.of(Consistency.LINEARIZABLE), at -> true, deadline)
                .exceptionallyCompose(this::explained);
    }

    private <T> CompletableFuture<T> explained(Throwable failure) {
        if (failure instanceof PaxosException.Unavailable) {
            throw new PaxosException.Unavailable(
                    "the catalog did not respond in time, and no change was made. It needs a majority of hosts "
                            + hosts() + " (all of them at the first start); host " + host.self() + " can reach "
                            + loop.peers().reachable());
        }
        return CompletableFuture.failedFuture(failure);
    }

    private CompletableFuture<Integer> propose(Supplier<CatalogCommand> command) {
        return propose(command, deadlineNanos(host.timing().callDeadline()));
    }

    /**
     * Proposes a command to the catalog, and retries if the catalog refuses it for a reason that may be temporary. For
     * example, a host that has just started is not in the catalog yet. A change of the catalog's hosts therefore ends
     * the pause before the retry.
     */
    private CompletableFuture<Integer> propose(Supplier<CatalogCommand> command, long deadlineNanos) {
        List<HostEntry> hostsBefore = List.copyOf(catalog.hosts());
        CompletableFuture<CatalogResult> future = host.catalogNode()
                .propose(command.get(), host.timing().callDeadline())
                .exceptionallyCompose(this::explained);
        return future.thenCompose(result -> {
            long againNanos = host.time().nanoTime()
                    + RETRY_HEARTBEATS * host.timing().heartbeat().toNanos();
            if (result.refusal().isEmpty()) {
                return CompletableFuture.completedFuture(result.number());
            } else if (!result.passing()) {
                throw new PaxosException.NotExecuted(result.refusal());
            }
            boolean isLast = deadlineNanos - againNanos <= 0;
            return await(() -> !hostsBefore.equals(List.copyOf(catalog.hosts())), isLast ? deadlineNanos : againNanos)
                    .thenCompose(hasChanged -> isLast && !hasChanged
                            ? CompletableFuture.failedFuture(new PaxosException.NotExecuted(result.refusal()))
                            : propose(command, deadlineNanos));
        });
    }

    private CompletableFuture<Integer> until(
            int result, BooleanSupplier isDone, Duration deadline, Supplier<String> otherwise) {
        return await(isDone, deadlineNanos(deadline)).handle((done, failure) -> {
            if (failure != null) {
                throw Objects.requireNonNull(loop.stopReason(), "a wait fails only when the host stops")
                        .exception(true);
            } else if (!done) {
                throw new PaxosException.OutcomeUnknown(otherwise.get());
            }
            return result;
        });
    }

    /** {@return whether the condition became true before the deadline} */
    private CompletableFuture<Boolean> await(BooleanSupplier isTrue, long deadlineNanos) {
        return await(isTrue, deadlineNanos, isTrue::getAsBoolean);
    }

    /** Waits for a condition or the deadline, and then computes the result on the loop. */
    private <T extends @Nullable Object> CompletableFuture<T> await(
            BooleanSupplier isTrue, long deadlineNanos, Supplier<T> result) {
        CompletableFuture<T> over = new CompletableFuture<>();
        loop.conditionWaiters().add(isTrue, deadlineNanos, why -> {
            if (why == null) {
                over.completeAsync(result, Runnable::run);
            } else {
                over.completeExceptionally(why.exception(false));
            }
        });
        host.mailbox().poke(); // The loop may be sleeping through its ticks.
        return over;
    }

    private long deadlineNanos(Duration deadline) {
        return host.time().nanoTime() + (deadline.toDays() > 0 ? Duration.ofDays(1) : deadline).toNanos();
    }

    /**
     * Counts a call against the budget, and runs the call's steps. The call's future is completed on a callback thread.
     * Stages that the application chains to the future therefore never run on the internal threads that complete the
     * steps.
     */
    private <T> CompletableFuture<T> admitAndRun(Supplier<CompletableFuture<T>> steps) {
        if (!host.requestBudget().enter(1, 0)) {
            return CompletableFuture.failedFuture(
                    new PaxosException.Overloaded("host " + host.self() + " has too many pending calls: "
                            + host.requestBudget() + " (Limits.pendingCalls); the call was rejected, try again later"));
        }
        CompletableFuture<T> future = new CallFuture<>(isExecuting);
        CompletableFuture<?> unused = CompletableFuture.completedFuture(steps)
                .thenCompose(Supplier::get)
                .whenComplete((result, failure) -> host.callbacks().execute(() -> {
                    host.requestBudget().leave(1, 0);
                    if (failure == null) {
                        future.complete(result);
                    } else {
                        future.completeExceptionally(Objects.requireNonNullElse(failure.getCause(), failure));
                    }
                }));
        return future;
    }
}
