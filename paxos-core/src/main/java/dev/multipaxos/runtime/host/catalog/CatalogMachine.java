package dev.multipaxos.runtime.host.catalog;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.CatalogCodec;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.CatalogCommand.Announce;
import dev.multipaxos.wire.catalog.CatalogCommand.Answer;
import dev.multipaxos.wire.catalog.CatalogCommand.Create;
import dev.multipaxos.wire.catalog.CatalogCommand.Ended;
import dev.multipaxos.wire.catalog.CatalogCommand.Move;
import dev.multipaxos.wire.catalog.CatalogCommand.Moved;
import dev.multipaxos.wire.catalog.CatalogCommand.Prefer;
import dev.multipaxos.wire.catalog.CatalogCommand.Remove;
import dev.multipaxos.wire.catalog.CatalogCommand.Retire;
import dev.multipaxos.wire.catalog.CatalogCommand.Spread;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostEntry;
import java.io.IOException;
import java.io.InputStream;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * The state machine of the {@link Catalog}. It holds the desired state. The hosts read that state, make the changes
 * that it requires, and report when they have finished ({@code docs/internals/hosts.md}).
 */
public final class CatalogMachine implements StateMachine<CatalogCommand, Answer> {

    public static final Codec<CatalogCommand> COMMANDS = codec(CatalogCodec::encode, CatalogCodec::decodeCommand);
    public static final Codec<Answer> ANSWERS = codec(CatalogCodec::encode, CatalogCodec::decodeAnswer);

    private static final String NO_NUMBERS = "the catalog has given away all numbers for groups and moves";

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
    public Answer apply(Context at, CatalogCommand command) {
        if (command instanceof Announce announce) {
            return onAnnounce(announce.host());
        } else if (command instanceof Create create) {
            return onCreate(create);
        } else if (command instanceof Remove remove) {
            return onRemove(remove);
        } else if (command instanceof Ended ended) {
            return onEnded(ended);
        } else if (command instanceof Move move) {
            return inGroup(move.name(), group -> onMove(group, move.from(), move.to()));
        } else if (command instanceof Moved moved) {
            return onMoved(moved);
        } else if (command instanceof Prefer prefer) {
            return inGroup(prefer.name(), group -> onPrefer(group, prefer.host()));
        } else if (command instanceof Retire retire) {
            return onRetire(retire);
        }
        return onSpread((Spread) command);
    }

    private Answer inGroup(String name, Function<GroupEntry, Answer> change) {
        GroupEntry group = catalog.group(name);
        return group == null || group.ending() ? Answer.refused("there is no " + named(name)) : change.apply(group);
    }

    private static String named(String name) {
        return "group \"" + name + "\"";
    }

    /**
     * A host id is permanently bound to one storage id. If the host ran with a different data directory, it would
     * bootstrap its groups again without the promises that it made earlier.
     */
    private Answer onAnnounce(HostEntry host) {
        HostEntry known = catalog.host(host.id());
        if (known != null && known.storageId() != 0 && known.storageId() != host.storageId()) {
            return Answer.refused("host " + host.id() + " is known with storage " + Long.toHexString(known.storageId())
                    + ", and runs with "
                    + Long.toHexString(host.storageId())
                    + ". Start it with the directory that it had, and only once. If that is lost,"
                    + " start the machine with an empty directory and a new id, by join(…), and call retire("
                    + host.id() + ")");
        }
        catalog.put(known != null && known.retired() ? host.asRetired() : host);
        return Answer.done(0);
    }

    private Answer onCreate(Create wanted) {
        GroupEntry known = catalog.group(wanted.name());
        if (known != null && known.ending()) {
            return Answer.notYet(named(known.name()) + " is being removed, which waits for hosts " + known.hosts());
        } else if (known != null) {
            return known.type().equals(wanted.type())
                    ? Answer.done(known.id())
                    : Answer.refused(named(known.name()) + " is there already, of type \"" + known.type()
                            + "\" and not \"" + wanted.type() + "\"");
        } else if (!catalog.hasNumbers(1)) {
            return Answer.refused(NO_NUMBERS);
        }
        PlacementPolicy placementPolicy = new PlacementPolicy(catalog, wanted.heard());
        List<Integer> able = placementPolicy.hostsFor(wanted.type());
        if (able.size() < wanted.replicas()) {
            long started =
                    catalog.hosts().stream().filter(host -> !host.retired()).count();
            return new Answer(
                    0,
                    named(wanted.name()) + " needs " + wanted.replicas() + " hosts, and only " + able + " can take it"
                            + placementPolicy.problems(wanted.type()),
                    started < wanted.replicas());
        }
        List<Integer> founders = able.stream().limit(wanted.replicas()).sorted().toList();
        int id = catalog.nextNumber();
        List<Placement> placements =
                founders.stream().map(host -> new Placement(host, id, false)).toList();
        catalog.put(new GroupEntry(id, wanted.type(), wanted.name(), founders, placements, 0, false));
        return Answer.done(id);
    }

    private Answer onRemove(Remove wanted) {
        GroupEntry group = catalog.group(wanted.name());
        if (group == null) {
            return Answer.done(0);
        } else if (wanted.force()) {
            catalog.remove(group.id());
        } else {
            catalog.put(group.asEnding());
        }
        return Answer.done(group.id());
    }

    /**
     * Frees the name of a group that is being removed, but only once its remaining members can no longer form a quorum
     * that chooses values. If the name were freed earlier, the remaining members could keep running alongside a new
     * group of the same name.
     */
    private Answer onEnded(Ended report) {
        GroupEntry group = catalog.group(report.group());
        if (group != null && group.ending()) {
            List<Placement> left = group.placements().stream()
                    .filter(one -> one.host() != report.host())
                    .toList();
            // A host that rebuilds its replica has an old and a new placement, but the two are never group members at
            // the same time.
            long hosts = left.stream().map(Placement::host).distinct().count();
            if (hosts < group.quorums().phase2()) {
                catalog.remove(group.id());
            } else {
                catalog.put(group.with(left));
            }
        }
        return Answer.done(report.group());
    }

    private Answer onMove(GroupEntry group, int from, int to) {
        List<Integer> hosts = group.hosts();
        if (!hosts.contains(from) && hosts.contains(to)) {
            return Answer.done(group.id());
        }
        if (catalog.host(to) == null) {
            return Answer.notYet("there is no host " + to + ", or it has not finished joining");
        }
        String problem = !hosts.contains(from)
                ? "it is on hosts " + hosts
                : from == to ? renewalProblem(group) : arrivalProblem(group, to);
        if (!problem.isEmpty()) {
            return Answer.refused(
                    named(group.name()) + " cannot move from host " + from + " to host " + to + ": " + problem);
        } else if (!catalog.hasNumbers(1) || group.newest().moves() == Placement.MOVES_MAX) {
            return Answer.refused(NO_NUMBERS);
        }
        catalog.put(group.moved(from, to, catalog.nextNumber()));
        return Answer.done(group.id());
    }

    /**
     * A host that rebuilds its replica deletes its data immediately, so the other members must form a quorum without
     * that host.
     */
    private static String renewalProblem(GroupEntry group) {
        if (group.quorums().phase1() == group.founders().size()) {
            return "its other members are no majority";
        }
        return group.isMoving() ? "it is being moved" : "";
    }

    private String arrivalProblem(GroupEntry group, int to) {
        return group.on(to) != null
                ? "it is on that host, or has not left it yet"
                : new PlacementPolicy(catalog, List.of()).problem(to, group.type());
    }

    private Answer onMoved(Moved report) {
        GroupEntry group = catalog.group(report.group());
        if (group != null && group.isMoving() && group.newest().number() == report.number()) {
            catalog.put(group.with(group.staying()));
        }
        return Answer.done(report.group());
    }

    private Answer onPrefer(GroupEntry group, int host) {
        if (host != 0 && !group.hosts().contains(host)) {
            return Answer.refused(
                    "host " + host + " cannot lead " + named(group.name()) + ", which is on hosts " + group.hosts());
        }
        catalog.put(group.preferring(host));
        return Answer.done(group.id());
    }

    /** Retires the host only if all of its groups can be placed elsewhere. Otherwise nothing is changed. */
    private Answer onRetire(Retire wanted) {
        int from = wanted.host();
        if (catalog.hosts().stream().allMatch(host -> host.retired() || host.id() == from)) {
            return Answer.refused("host " + from + " cannot be retired, since no other would be left");
        }
        PlacementPolicy placementPolicy = new PlacementPolicy(catalog, wanted.heard());
        Map<GroupEntry, Integer> targets = new LinkedHashMap<>();
        for (GroupEntry group : catalog.groups()) {
            if (!group.ending() && group.hosts().contains(from)) {
                int to = placementPolicy.anotherFor(group);
                if (to == 0) {
                    return Answer.notYet("host " + from + " cannot be retired: no other can take its place in "
                            + named(group.name()) + ", which is on hosts " + group.hosts()
                            + placementPolicy.problems(group.type()) + ". Start a new host first, by join(…)");
                }
                placementPolicy.plan(from, to);
                targets.put(group, to);
            }
        }
        if (!catalog.hasNumbers(targets.size())) {
            return Answer.refused(NO_NUMBERS);
        }
        targets.forEach((group, to) -> catalog.put(group.moved(from, to, catalog.nextNumber())));
        HostEntry known = catalog.host(from);
        catalog.put(known == null ? new HostEntry(from, 0, List.of(), 0, true) : known.asRetired());
        return Answer.done(targets.size());
    }

    private Answer onSpread(Spread wanted) {
        for (int host : wanted.heard()) {
            if (catalog.host(host) == null) {
                return Answer.notYet("host " + host + " has not finished joining");
            }
        }
        PlacementPolicy placementPolicy = new PlacementPolicy(catalog, wanted.heard());
        int moves = 0;
        for (int before = -1; before < moves; ) {
            before = moves;
            for (GroupEntry group : catalog.groups()) {
                moves += !group.ending() && evenOut(group, placementPolicy, wanted.heard()) ? 1 : 0;
            }
        }
        return Answer.done(moves);
    }

    private boolean evenOut(GroupEntry group, PlacementPolicy placementPolicy, List<Integer> heard) {
        int from = group.hosts().stream()
                .filter(host -> host != group.preferred())
                .max(Comparator.comparingInt(placementPolicy::groupsOn))
                .orElse(0);
        int to = placementPolicy.anotherFor(group);
        boolean helps = heard.contains(to)
                && placementPolicy.groupsOn(from) > placementPolicy.groupsOn(to) + 1
                && catalog.hasNumbers(1);
        if (helps) {
            placementPolicy.plan(from, to);
            catalog.put(group.moved(from, to, catalog.nextNumber()));
        }
        return helps;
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
