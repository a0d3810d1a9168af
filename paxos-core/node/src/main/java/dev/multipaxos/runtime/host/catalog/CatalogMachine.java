package dev.multipaxos.runtime.host.catalog;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.CatalogCodec;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.CatalogCommand.Announce;
import dev.multipaxos.wire.catalog.CatalogCommand.Cancel;
import dev.multipaxos.wire.catalog.CatalogCommand.CatalogResult;
import dev.multipaxos.wire.catalog.CatalogCommand.Create;
import dev.multipaxos.wire.catalog.CatalogCommand.CreatePlaced;
import dev.multipaxos.wire.catalog.CatalogCommand.Dropped;
import dev.multipaxos.wire.catalog.CatalogCommand.Ended;
import dev.multipaxos.wire.catalog.CatalogCommand.Failed;
import dev.multipaxos.wire.catalog.CatalogCommand.Move;
import dev.multipaxos.wire.catalog.CatalogCommand.Moved;
import dev.multipaxos.wire.catalog.CatalogCommand.Place;
import dev.multipaxos.wire.catalog.CatalogCommand.Prefer;
import dev.multipaxos.wire.catalog.CatalogCommand.Remove;
import dev.multipaxos.wire.catalog.CatalogCommand.Repair;
import dev.multipaxos.wire.catalog.CatalogCommand.Replace;
import dev.multipaxos.wire.catalog.CatalogCommand.Resize;
import dev.multipaxos.wire.catalog.CatalogCommand.Retire;
import dev.multipaxos.wire.catalog.CatalogCommand.Spread;
import dev.multipaxos.wire.catalog.CatalogCommand.Upgrade;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Failure;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostEntry;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of the {@link Catalog}. It holds the desired state: which groups exist, and on which hosts they
 * run. The hosts read that state, make the changes that it requires, and report when they have finished
 * ({@code docs/internals/hosts.md}).
 *
 * <p>The catalog has format 1 until it executes the command {@link Upgrade}. Before the upgrade, hosts that run earlier
 * library versions might execute the same log. Every command must then have the same effect and the same response,
 * including its text, as in those versions.
 */
public final class CatalogMachine implements StateMachine<CatalogCommand, CatalogResult> {

    public static final Codec<CatalogCommand> COMMANDS = codec(CatalogCodec::encode, CatalogCodec::decodeCommand);
    public static final Codec<CatalogResult> RESULTS = codec(CatalogCodec::encode, CatalogCodec::decodeResult);

    private static final String NO_NUMBERS = "the catalog has run out of ids for groups and moves";

    private interface Decoder<T> {
        T decode(Bytes bytes) throws WireException;
    }

    private final Catalog catalog;

    public CatalogMachine(Catalog catalog) {
        this.catalog = catalog;
    }

    private static <T> Codec<T> codec(Function<T, Bytes> encoder, Decoder<T> decoder) {
        return new Codec<>() {
            @Override
            public Bytes encode(T value) {
                return encoder.apply(value);
            }

            @Override
            public T decode(Bytes bytes) {
                try {
                    return decoder.decode(bytes);
                } catch (WireException e) {
                    throw new IllegalArgumentException(e.getMessage(), e);
                }
            }
        };
    }

    @Override
    public CatalogResult apply(Context at, CatalogCommand command) {
        return switch (command) {
            case Announce announce -> onAnnounce(announce.host());
            case Create create -> onCreate(create);
            case Remove remove -> onRemove(remove);
            case Ended ended -> onEnded(ended);
            case Move move -> inGroup(move.name(), group -> onMove(group, move.from(), move.to()));
            case Moved moved -> onMoved(moved);
            case Prefer prefer -> inGroup(prefer.name(), group -> onPrefer(group, prefer.host()));
            case Retire retire -> onRetire(retire);
            case Spread spread -> onSpread(spread);
            case Upgrade upgrade -> onUpgrade(upgrade);
            case Resize resize ->
                ifUpgraded(() -> inGroup(resize.name(), group -> onResize(group, resize.replicas(), resize.heard())));
            case Cancel cancel -> ifUpgraded(() -> inGroup(cancel.name(), this::onCancel));
            case Dropped dropped -> ifUpgraded(() -> onDropped(dropped));
            case Repair repair -> ifUpgraded(() -> onRepair(repair));
            case CreatePlaced create -> ifUpgraded(() -> onCreatePlaced(create));
            case Place place -> ifUpgraded(() -> inGroup(place.name(), group -> onPlace(group, place.hosts())));
            case Failed failed -> ifUpgraded(() -> onFailed(failed));
            case Replace replace -> ifUpgraded(() -> onReplace(replace));
        };
    }

    private CatalogResult ifUpgraded(Supplier<CatalogResult> change) {
        return catalog.isUpgraded() ? change.get() : CatalogResult.notYet("the catalog has not been upgraded yet");
    }

    private CatalogResult inGroup(String name, Function<GroupEntry, CatalogResult> change) {
        GroupEntry group = catalog.group(name);
        return group == null || group.ending()
                ? CatalogResult.refused("there is no " + named(name))
                : change.apply(group);
    }

    private static String named(String name) {
        return "group \"" + name + "\"";
    }

    /**
     * A host id is permanently bound to one storage id. If the host ran with a different data directory, it would
     * bootstrap its groups again without the promises that it made earlier.
     */
    private CatalogResult onAnnounce(HostEntry host) {
        HostEntry known = catalog.host(host.id());
        if (known != null && known.storageId() != 0 && known.storageId() != host.storageId()) {
            return CatalogResult.refused(
                    "host " + host.id() + " is known with storage " + Long.toHexString(known.storageId())
                            + ", and runs with "
                            + Long.toHexString(host.storageId())
                            + ". Start it with the directory that it had, and only once. If that is lost,"
                            + " start the machine with an empty directory and a new id, by join(…), and call retire("
                            + host.id() + ")");
        }
        if (catalog.isUpgraded() && host.isWitness() && catalog.hasFullReplicas(host.id())) {
            return CatalogResult.refused(notAWitness(host.id()));
        }
        catalog.put(known != null && known.retired() ? host.asRetired() : host);
        for (GroupEntry group : catalog.groups()) {
            if (group.failure().exists() && group.failure().host() == host.id()) {
                catalog.put(group.failed(Failure.NONE)); // The restart may have fixed the cause.
            }
        }
        return CatalogResult.done(0);
    }

    /** {@return why a host that has full replicas cannot run as a witness} */
    public static String notAWitness(int host) {
        return "host " + host + " has full replicas, and cannot become a witness: start it without witness(). To"
                + " replace it, join a witness with a new id and an empty directory, and call retire(" + host + ")";
    }

    /**
     * Upgrades the catalog to format 2. Format 2 records whether the application has specified a group's number of
     * replicas, but format 1 does not, so this method must infer it. The default is three replicas, or one per host if
     * the cluster had fewer than three hosts. A group that has fewer than three replicas and was created on all initial
     * hosts is therefore assumed to want the default. For any other group, the application is assumed to have specified
     * the number.
     */
    private CatalogResult onUpgrade(Upgrade upgrade) {
        if (!catalog.isUpgraded()) {
            catalog.upgrade();
            List<Integer> initial = upgrade.initialHosts().stream()
                    .filter(host -> !isRetired(host))
                    .toList();
            for (GroupEntry group : catalog.groups()) {
                if (group.replicas() < GroupEntry.REPLICAS_DEFAULT
                        && group.initialMembers().containsAll(initial)) {
                    catalog.put(group.wanting(GroupEntry.UNSTATED));
                }
            }
        }
        return CatalogResult.done(0);
    }

    private boolean isRetired(int host) {
        HostEntry entry = catalog.host(host);
        return entry != null && entry.retired();
    }

    private CatalogResult onCreate(Create wanted) {
        GroupEntry known = catalog.group(wanted.name());
        if (known != null) {
            return onCreateAgain(known, wanted);
        } else if (!catalog.hasNumbers(1)) {
            return CatalogResult.refused(NO_NUMBERS);
        }
        PlacementPolicy policy = new PlacementPolicy(catalog, wanted.heard());
        boolean mayGrow = catalog.isUpgraded() && wanted.isDefault();
        int replicas = mayGrow ? GroupEntry.REPLICAS_DEFAULT : wanted.replicas();
        List<Integer> eligible = policy.hostsFor(wanted.type());
        List<Integer> initialHosts = policy.forNew(eligible, replicas);
        if (eligible.size() < wanted.replicas() || initialHosts.size() < (mayGrow ? 1 : replicas)) {
            long started =
                    catalog.hosts().stream().filter(host -> !host.retired()).count();
            return new CatalogResult(
                    0,
                    policy.shortage(named(wanted.name()), wanted.type(), wanted.replicas(), eligible),
                    started < wanted.replicas() || policy.awaitsHosts());
        } else if (policy.undescribed() != 0
                || (policy.unannounced() != 0 && policy.zones().isCrowded(initialHosts))) {
            return joining(Math.max(policy.undescribed(), policy.unannounced()));
        }
        int id = catalog.nextNumber();
        catalog.put(GroupEntry.bootstrapped(id, wanted.type(), wanted.name(), initialHosts, replicas)
                .seeded(wanted.seed()));
        return CatalogResult.done(id);
    }

    private static CatalogResult joining(int host) {
        return CatalogResult.notYet("host " + host + " has not finished joining");
    }

    /** {@return the existing group, unless it is not the one that the caller means} */
    private static CatalogResult existing(GroupEntry known, String type, GroupEntry.Seed seed) {
        if (known.ending()) {
            return CatalogResult.notYet(
                    named(known.name()) + " is being removed, which waits for hosts " + known.hosts());
        } else if (!seed.equals(GroupEntry.Seed.NONE) && !seed.equals(known.seed())) {
            return CatalogResult.refused(
                    named(known.name()) + " already exists: remove it first, or restore under another name");
        } else if (!known.type().equals(type)) {
            return CatalogResult.refused(named(known.name()) + " is there already, of type \"" + known.type()
                    + "\" and not \"" + type + "\"");
        }
        return CatalogResult.done(known.id());
    }

    private CatalogResult onCreateAgain(GroupEntry known, Create wanted) {
        CatalogResult existing = existing(known, wanted.type(), wanted.seed());
        if (!existing.refusal().isEmpty()
                || !catalog.isUpgraded()
                || known.isPlaced()
                || wanted.isDefault()
                || wanted.replicas() == known.wanted()) {
            return existing;
        } else if (known.replicas() == GroupEntry.UNSTATED
                && wanted.replicas() == known.initialMembers().size()) {
            return onResize(known, wanted.replicas(), wanted.heard()); // onUpgrade wrongly assumed the default size.
        }
        return CatalogResult.refused(otherSize(known, wanted.replicas()));
    }

    /** {@return why a group that exists cannot be created with another number of replicas} */
    public static String otherSize(GroupEntry group, int replicas) {
        return named(group.name()) + " already exists with " + group.wanted() + " as its number of replicas, not "
                + replicas + ": change the number with setReplicas, or call create without a number";
    }

    private CatalogResult onCreatePlaced(CreatePlaced wanted) {
        GroupEntry known = catalog.group(wanted.name());
        if (known != null) {
            return existing(known, wanted.type(), wanted.seed());
        }
        CatalogResult refusal = refusalOfHosts(wanted.name(), wanted.type(), null, wanted.hosts());
        if (refusal != null) {
            return refusal;
        } else if (!catalog.hasNumbers(1)) {
            return CatalogResult.refused(NO_NUMBERS);
        }
        int id = catalog.nextNumber();
        catalog.put(GroupEntry.bootstrapped(id, wanted.type(), wanted.name(), wanted.hosts(), GroupEntry.PLACED)
                .seeded(wanted.seed()));
        return CatalogResult.done(id);
    }

    private CatalogResult onPlace(GroupEntry group, List<Integer> hosts) {
        CatalogResult refusal =
                hosts.equals(group.hosts()) ? null : refusalOfHosts(group.name(), group.type(), group, hosts);
        return refusal != null ? refusal : change(group, hosts, GroupEntry.PLACED);
    }

    /** {@return why a group cannot run on the hosts that the application has named; null if it can} */
    private @Nullable CatalogResult refusalOfHosts(
            String name, String type, @Nullable GroupEntry group, List<Integer> hosts) {
        String cannot = named(name) + " cannot run on hosts " + hosts + ": ";
        for (int host : hosts) {
            if ((group == null || group.on(host) == null)
                    && (catalog.host(host) == null || catalog.isUndescribed(host))) {
                return CatalogResult.notYet(cannot + unknown(host));
            }
        }
        String problem = new PlacementPolicy(catalog, List.of()).problem(hosts, type, group);
        return problem.isEmpty() ? null : CatalogResult.refused(cannot + problem);
    }

    private static String unknown(int host) {
        return "there is no host " + host + ", or it has not finished joining";
    }

    private CatalogResult onResize(GroupEntry group, int replicas, List<Integer> heard) {
        PlacementPolicy policy = new PlacementPolicy(catalog, heard);
        List<Integer> hosts = policy.resized(group, replicas);
        if (hosts.size() != replicas) {
            return new CatalogResult(
                    0,
                    policy.shortage(named(group.name()), group.type(), replicas, policy.hostsFor(group)),
                    policy.awaitsHosts());
        }
        return change(group, hosts, replicas);
    }

    private CatalogResult change(GroupEntry group, List<Integer> hosts, int replicas) {
        if (hosts.equals(group.hosts())) {
            catalog.put(group.wanting(replicas));
        } else if (mayMove(group)) {
            catalog.put(movingTo(group, hosts).wanting(replicas));
        } else {
            return CatalogResult.refused(NO_NUMBERS);
        }
        return CatalogResult.done(group.id());
    }

    private boolean mayMove(GroupEntry group) {
        return catalog.hasNumbers(1) && group.moves() < Placement.MOVES_MAX;
    }

    private GroupEntry movingTo(GroupEntry group, List<Integer> hosts) {
        GroupEntry moving = group.movingTo(hosts, catalog.nextNumber());
        return catalog.isWitness(moving.preferred()) ? moving.preferring(0) : moving;
    }

    private CatalogResult onRemove(Remove wanted) {
        GroupEntry group = catalog.group(wanted.name());
        if (group == null) {
            return CatalogResult.done(0);
        } else if (wanted.force()) {
            catalog.remove(group.id());
        } else {
            catalog.put(group.asEnding());
        }
        return CatalogResult.done(group.id());
    }

    /**
     * Handles a host's report that it has deleted its replica of a group that is being removed. The group's name is
     * freed once the remaining members are too few to choose values. If the name were freed earlier, the remaining
     * members could keep running alongside a new group of the same name.
     */
    private CatalogResult onEnded(Ended report) {
        GroupEntry group = catalog.group(report.group());
        if (group != null && group.ending()) {
            GroupEntry left = group.endedOn(report.host());
            if (left.mayHaveQuorum()) {
                catalog.put(left);
            } else {
                catalog.remove(group.id());
            }
        }
        return CatalogResult.done(report.group());
    }

    private CatalogResult onMove(GroupEntry group, int from, int to) {
        List<Integer> hosts = group.hosts();
        if (!hosts.contains(from) && hosts.contains(to)) {
            return CatalogResult.done(group.id());
        }
        if (catalog.host(to) == null) {
            return CatalogResult.notYet(unknown(to));
        }
        String problem = !hosts.contains(from)
                ? "it is on hosts " + hosts
                : from == to ? renewalProblem(group) : arrivalProblem(group, from, to);
        if (!problem.isEmpty()) {
            return CatalogResult.refused(
                    named(group.name()) + " cannot move from host " + from + " to host " + to + ": " + problem);
        } else if (!mayMove(group)) {
            return CatalogResult.refused(NO_NUMBERS);
        }
        catalog.put(
                from == to
                        ? group.rebuildingOn(to, catalog.nextNumber())
                        : movingTo(group, PlacementPolicy.replaced(hosts, from, to)));
        return CatalogResult.done(group.id());
    }

    /**
     * Returns why a replica cannot be rebuilt on its own host, or an empty string. A host that rebuilds its replica
     * deletes its data immediately, so the other members must form a quorum without that host.
     */
    private static String renewalProblem(GroupEntry group) {
        if (group.quorums().phase1() == group.hosts().size()) {
            return "its other members are no majority";
        }
        return group.isMoving() ? "it is being moved" : "";
    }

    private String arrivalProblem(GroupEntry group, int from, int to) {
        if (catalog.isUpgraded() ? group.hosts().contains(to) : group.on(to) != null) {
            return "it is on that host" + (catalog.isUpgraded() ? " already" : ", or has not left it yet");
        }
        return new PlacementPolicy(catalog, List.of()).moveProblem(group, from, to);
    }

    /**
     * Cancels a move. The catalog cannot know whether the group's log already contains the move, so it requests another
     * change, back to the former hosts. The replicas that the cancelled move has added remain until that change is
     * complete.
     */
    private CatalogResult onCancel(GroupEntry group) {
        if (!group.isMoving()) {
            return CatalogResult.done(0);
        }
        List<Integer> former = group.change().formerHosts();
        List<Integer> retired = former.stream().filter(this::isRetired).toList();
        if (!retired.isEmpty()) {
            return CatalogResult.refused("the move of " + named(group.name()) + " cannot be cancelled, because hosts "
                    + retired + " are retired. Move the group to another host instead");
        } else if (!mayMove(group)) {
            return CatalogResult.refused(NO_NUMBERS);
        }
        GroupEntry back = former.equals(group.hosts()) ? group : movingTo(group, former);
        catalog.put(
                group.replicas() == GroupEntry.UNSTATED
                        ? back
                        : back.wanting(group.change().formerReplicas()));
        return CatalogResult.done(group.id());
    }

    /**
     * Cancels a move whose new replica has stopped, and records the reason. A move that cannot be cancelled, such as
     * one away from a retired host, continues when the replica's host restarts.
     */
    private CatalogResult onFailed(Failed report) {
        GroupEntry group = catalog.group(report.group());
        if (group != null && group.isArriving(report.failure().member())) {
            onCancel(group);
            catalog.put(requireNonNull(catalog.group(group.id())).failed(report.failure()));
        }
        return CatalogResult.done(report.group());
    }

    /** A successor that is replaced before it has inherited passes its inheritance on. */
    private CatalogResult onReplace(Replace report) {
        for (HostEntry host : catalog.hosts()) {
            if (!host.retired() && (host.id() == report.host() || host.successor() == report.host())) {
                catalog.put(host.succeededBy(report.successor()));
            }
        }
        return CatalogResult.done(0);
    }

    /**
     * Handles the report that a group has removed a member that the catalog wants to keep. A removed member can never
     * rejoin, so its host gets a new placement with a new member id.
     */
    private CatalogResult onDropped(Dropped report) {
        GroupEntry group = catalog.group(report.group());
        if (group != null
                && group.isMoving()
                && mayMove(group)
                && group.staying().stream().anyMatch(one -> one.member() == report.member())) {
            catalog.put(group.rebuildingOn(Placement.hostOf(report.member()), catalog.nextNumber()));
        }
        return CatalogResult.done(report.group());
    }

    private CatalogResult onMoved(Moved report) {
        GroupEntry group = catalog.group(report.group());
        if (group != null && group.isMoving() && group.change().number() == report.number()) {
            catalog.put(group.settled());
        }
        return CatalogResult.done(report.group());
    }

    private CatalogResult onPrefer(GroupEntry group, int host) {
        if (host != 0 && !group.hosts().contains(host)) {
            return CatalogResult.refused(
                    "host " + host + " cannot lead " + named(group.name()) + ", which is on hosts " + group.hosts());
        } else if (catalog.isWitness(host)) {
            return CatalogResult.refused(
                    "host " + host + " cannot lead " + named(group.name()) + ", because it is a witness");
        }
        catalog.put(group.preferring(host));
        return CatalogResult.done(group.id());
    }

    /** Retires the host only if all of its groups can be placed elsewhere. Otherwise nothing is changed. */
    private CatalogResult onRetire(Retire wanted) {
        int from = wanted.host();
        if (catalog.hosts().stream().allMatch(host -> host.retired() || host.isWitness() || host.id() == from)) {
            return CatalogResult.refused("host " + from + " cannot be retired, since no other would be left"
                    + (catalog.hosts().stream().anyMatch(HostEntry::isWitness) ? ", except for witnesses" : ""));
        }
        PlacementPolicy policy = new PlacementPolicy(catalog, wanted.heard());
        Map<GroupEntry, List<Integer>> targets = new LinkedHashMap<>();
        CatalogResult refusal = planInheritance(from, policy, targets);
        if (refusal != null) {
            return refusal;
        }
        for (GroupEntry group : catalog.groups()) {
            if (!group.ending() && !group.isPlaced() && group.hosts().contains(from)) {
                List<Integer> hosts = policy.without(group, from);
                if (hosts.isEmpty() || group.moves() == Placement.MOVES_MAX) {
                    return CatalogResult.notYet("host " + from + " cannot be retired: no other can take its place in "
                            + named(group.name()) + ", which is on hosts " + group.hosts()
                            + policy.problems(group.type()) + ". Start a new host first, by join(…)"
                            + (catalog.isUpgraded() ? ", or reduce the group's replicas with setReplicas" : ""));
                }
                policy.plan(group.hosts(), hosts);
                targets.put(group, hosts);
            }
        }
        if (!catalog.hasNumbers(targets.size())) {
            return CatalogResult.refused(NO_NUMBERS);
        }
        targets.forEach((group, hosts) -> catalog.put(movingTo(group, hosts)));
        HostEntry known = catalog.host(from);
        catalog.put(known == null ? new HostEntry(from, 0, List.of(), 0, true) : known.asRetired());
        return CatalogResult.done(targets.size());
    }

    /**
     * Adds the placed groups of a host to the targets, with its successor in its place.
     *
     * @return why the host cannot be retired; null if it has no placed groups, or its successor can take all of them
     */
    private @Nullable CatalogResult planInheritance(
            int from, PlacementPolicy policy, Map<GroupEntry, List<Integer>> targets) {
        List<GroupEntry> placed = catalog.placedOn(from);
        HostEntry known = catalog.host(from);
        int successor = known == null ? 0 : known.successor();
        String cannot = "host " + from + " cannot be retired: ";
        if (!placed.isEmpty() && successor == 0) {
            return CatalogResult.refused(cannot + "it has the placed groups " + Catalog.names(placed)
                    + ", which move only when they are told to. Give them other hosts with setHosts"
                    + " (paxos members place), and retire it again");
        }
        for (GroupEntry group : placed) {
            List<Integer> hosts = PlacementPolicy.replaced(group.hosts(), from, successor).stream()
                    .distinct()
                    .toList();
            String problem = mayMove(group) ? policy.problem(hosts, group.type(), group) : NO_NUMBERS;
            if (!problem.isEmpty()) {
                return CatalogResult.notYet(cannot + "host " + successor
                        + ", which replaces it, cannot take the placed " + named(group.name()) + ": " + problem
                        + ". Correct that, or give the group other hosts with setHosts");
            }
            policy.plan(group.hosts(), hosts);
            targets.put(group, hosts);
        }
        return null;
    }

    private CatalogResult onSpread(Spread wanted) {
        PlacementPolicy policy = new PlacementPolicy(catalog, wanted.heard());
        if (policy.unannounced() != 0 || policy.undescribed() != 0) {
            return joining(policy.unannounced() != 0 ? policy.unannounced() : policy.undescribed());
        }
        int moves = catalog.isUpgraded() ? moveAll(policy, policy::repaired) : 0;
        for (int more = 1; more > 0; moves += more) {
            more = moveAll(policy, policy::evenedOut);
        }
        return CatalogResult.done(moves);
    }

    private CatalogResult onRepair(Repair wanted) {
        PlacementPolicy policy = new PlacementPolicy(catalog, wanted.heard());
        return CatalogResult.done(moveAll(policy, policy::repairedAutomatically));
    }

    /** Moves each group that is not placed to the hosts that the function returns, and returns the number of moves. */
    private int moveAll(PlacementPolicy policy, Function<GroupEntry, List<Integer>> target) {
        int moves = 0;
        for (GroupEntry group : catalog.groups()) {
            List<Integer> hosts =
                    group.ending() || group.isPlaced() || !mayMove(group) ? group.hosts() : target.apply(group);
            if (!hosts.equals(group.hosts())) {
                policy.plan(group.hosts(), hosts);
                catalog.put(movingTo(group, hosts));
                moves++;
            }
        }
        return moves;
    }

    @Override
    public Snapshot snapshot() {
        CatalogCodec.State state = catalog.state();
        return out -> CatalogCodec.write(state, out);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        catalog.restore(CatalogCodec.read(in));
    }
}
