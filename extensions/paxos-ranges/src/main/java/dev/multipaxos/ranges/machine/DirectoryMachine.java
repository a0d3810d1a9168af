package dev.multipaxos.ranges.machine;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.ranges.proto.RangesProto.Border;
import dev.multipaxos.ranges.proto.RangesProto.DirectoryHead;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Route;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Transfer;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.ranges.wire.Span;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The directory's state machine. It maps keys to ranges and tracks the transfers in progress. A transfer moves keys
 * from one range to another in a split or merge. A range takes part in at most one transfer at a time.
 */
public final class DirectoryMachine implements StateMachine<Request, Response> {

    private static final int RANGES_MAX = 100_000;

    /** The maximum number of routes or transfers in a response. With the longest keys, such a response takes 1 MiB. */
    private static final int PAGE = 128;

    private final Supplier<Interval> clock;
    private final BooleanSupplier allReadFormat2;

    /** The routes by start key. Together they cover all keys. */
    private final NavigableMap<ByteString, Route> routes = new TreeMap<>(Span.ORDER);

    private final Map<Long, Transfer> transfers = new TreeMap<>();
    private int lastRange = GroupNames.FIRST;
    private long lastTransfer;

    /**
     * The highest clock value of any range, as reported by the hosts. (Each range assigns timestamps from its own
     * clock.) Clients use this value as the minimum timestamp of their views. The value is not saved in this state
     * machine's snapshots, because the hosts report it again.
     */
    private long highestClock;

    /**
     * Creates a directory with one range.
     *
     * @param clock this host's clock, which clients query; no command depends on this clock
     * @param allReadFormat2 whether all hosts are known to support format 2 of the requests; no command depends on this
     *     value
     */
    public DirectoryMachine(Supplier<Interval> clock, BooleanSupplier allReadFormat2) {
        this.allReadFormat2 = allReadFormat2;
        this.clock = clock;
        put(Span.ALL, GroupNames.FIRST, false);
    }

    @Override
    public Response apply(Context at, Request command) {
        Response.Builder response = switch (command.getKindCase()) {
            case SPLIT -> split(command.getSplit());
            case MERGE -> merge(command.getMerge());
            case BEGIN -> onBegin(command.getBegin());
            case CANCEL -> onCancel(command.getCancel());
            case SWITCH -> onSwitch(command.getSwitch());
            case END -> onEnd(command.getEnd());
            case HEAR -> {
                highestClock = Math.max(highestClock, RangeMachine.isTime(command.getSeen()) ? command.getSeen() : 0);
                yield Messages.response(Status.OK);
            }
            default -> Messages.invalid(command.getKindCase() + " is no command of the directory");
        };
        return response.build();
    }

    private Response.Builder split(Border border) {
        Route route = route(border.getKey());
        Span keys = Span.of(route.getKeys());
        boolean byHand = border.getRange() == 0;
        if (!keys.contains(border.getKey()) || (!byHand && border.getRange() != route.getRange())) {
            return Messages.response(Status.MOVED);
        }
        if (isTransferring(route.getRange())) {
            return Messages.response(Status.HELD);
        }
        if (keys.start().equals(border.getKey())) {
            put(keys, route.getRange(), byHand || route.getPinned());
            return Messages.response(Status.DONE);
        }
        if (routes.size() + transfers.size() >= RANGES_MAX) {
            return Messages.invalid("there are " + RANGES_MAX + " ranges, and there cannot be more: merge some first");
        }
        return note(route, ++lastRange, keys.from(border.getKey()), byHand);
    }

    private Response.Builder merge(Border border) {
        Route route = route(border.getKey());
        Map.Entry<ByteString, Route> below = routes.lowerEntry(border.getKey());
        if (isTransferring(route.getRange())) {
            return Messages.response(Status.HELD);
        }
        boolean mayGo = border.getRange() == 0 || (border.getRange() == route.getRange() && !route.getPinned());
        if (below == null || !routes.containsKey(border.getKey()) || !mayGo) {
            return Messages.response(Status.DONE);
        }
        int neighbour = below.getValue().getRange();
        return isTransferring(neighbour)
                ? Messages.response(Status.HELD)
                : note(route, neighbour, Span.of(route.getKeys()), false);
    }

    private Response.Builder note(Route from, int to, Span keys, boolean pinned) {
        Transfer transfer = Transfer.newBuilder()
                .setId(++lastTransfer)
                .setFrom(from.getRange())
                .setTo(to)
                .setKeys(keys.toKeys())
                .setPinned(pinned)
                .build();
        transfers.put(transfer.getId(), transfer);
        return Messages.response(Status.OK).addTransfers(transfer);
    }

    /** Records that the group of the receiving range exists. */
    private Response.Builder onBegin(long id) {
        Transfer started = transfers.computeIfPresent(
                id, (key, transfer) -> transfer.toBuilder().setBegun(true).build());
        return Messages.response(started == null ? Status.DONE : Status.OK);
    }

    /**
     * Cancels a transfer, provided that it has not begun. A transfer is cancelled when the hosts have no capacity for
     * the new range's group.
     */
    private Response.Builder onCancel(long id) {
        transfers.computeIfPresent(id, (key, transfer) -> transfer.getBegun() ? transfer : null);
        return Messages.response(Status.OK);
    }

    /** Routes the keys to the receiving range, after that range has received them. */
    private Response.Builder onSwitch(long id) {
        Transfer transfer = transfers.get(id);
        if (transfer == null || transfer.getSwitched()) {
            return Messages.response(Status.DONE);
        }
        transfers.put(id, transfer.toBuilder().setSwitched(true).build());
        Span keys = Span.of(transfer.getKeys());
        boolean isMerge = routes.remove(keys.start()) != null;
        Route below = route(keys.start());
        ByteString start = below.getKeys().getStart();
        put(new Span(start, isMerge ? keys.end() : keys.start()), below.getRange(), below.getPinned());
        if (!isMerge) {
            put(keys, transfer.getTo(), transfer.getPinned());
        }
        return Messages.response(Status.OK);
    }

    /** Ends a transfer after the source range has dropped the keys. */
    private Response.Builder onEnd(long id) {
        transfers.computeIfPresent(id, (key, transfer) -> transfer.getSwitched() ? null : transfer);
        return Messages.response(Status.OK);
    }

    @Override
    public Response query(Request query) {
        Response.Builder response = Messages.response(Status.OK);
        switch (query.getKindCase()) {
            case LOOKUP ->
                routes.tailMap(route(query.getLookup()).getKeys().getStart()).values().stream()
                        .limit(PAGE)
                        .forEach(response::addRoutes);
            case BELOW -> {
                Map.Entry<ByteString, Route> below = routes.lowerEntry(query.getBelow());
                if (below != null && !route(query.getBelow()).getPinned()) {
                    response.addRoutes(below.getValue());
                }
            }
            case TRANSFERS -> transfers.values().stream().limit(PAGE).forEach(response::addTransfers);
            case KNOWS -> response.setStatus(knows(query.getKnows()) ? Status.OK : Status.DONE);
            case NOW -> readClock(response);
            default -> response = Messages.invalid(query.getKindCase() + " is no query of the directory");
        }
        return response.setClock(highestClock)
                .setFormat(allReadFormat2.getAsBoolean() ? Messages.FORMAT_2 : 0)
                .build();
    }

    private void readClock(Response.Builder response) {
        try {
            response.setNow(clock.get());
        } catch (RuntimeException e) {
            response.setStatus(Status.TIMELESS).setText(String.valueOf(e.getMessage()));
        }
    }

    private boolean knows(int range) {
        return isTransferring(range) || routes.values().stream().anyMatch(route -> route.getRange() == range);
    }

    private boolean isTransferring(int range) {
        return transfers.values().stream().anyMatch(one -> one.getFrom() == range || one.getTo() == range);
    }

    private Route route(ByteString key) {
        return requireNonNull(routes.floorEntry(key)).getValue();
    }

    private void put(Span keys, int range, boolean pinned) {
        routes.put(
                keys.start(),
                Route.newBuilder()
                        .setKeys(keys.toKeys())
                        .setRange(range)
                        .setPinned(pinned)
                        .build());
    }

    @Override
    public Snapshot snapshot() {
        DirectoryHead head = DirectoryHead.newBuilder()
                .setFormat(Messages.FORMAT)
                .setLastRange(lastRange)
                .setLastTransfer(lastTransfer)
                .setRoutes(routes.size())
                .setTransfers(transfers.size())
                .build();
        return Messages.snapshot(head, List.of(List.copyOf(routes.values()), List.copyOf(transfers.values())));
    }

    @Override
    public void restore(InputStream stream) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(stream);
        DirectoryHead head = Messages.next(in, DirectoryHead.parser());
        Messages.checkFormat(head.getFormat(), Messages.FORMAT);
        lastRange = head.getLastRange();
        lastTransfer = head.getLastTransfer();
        routes.clear();
        transfers.clear();
        for (int left = head.getRoutes(); left > 0; left--) {
            Route route = Messages.next(in, Route.parser());
            routes.put(route.getKeys().getStart(), route);
        }
        for (int left = head.getTransfers(); left > 0; left--) {
            Transfer transfer = Messages.next(in, Transfer.parser());
            transfers.put(transfer.getId(), transfer);
        }
    }
}
