package dev.multipaxos.ranges.machine;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.ranges.proto.RangesProto.Advance;
import dev.multipaxos.ranges.proto.RangesProto.Claim;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.ranges.wire.Span;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** The state machine of one range. An invalid request causes no exception, but gets a response that rejects it. */
public final class RangeMachine implements StateMachine<Request, Response> {

    /** The total size of the overwritten versions that a range keeps, unless a backup needs more of them. */
    public static final long OVERWRITTEN_BYTES_MAX = Versions.HIDDEN_BYTES_MAX;

    /** How far a command's time may be ahead of log time (rule R9 in {@code docs/internals/ranges.md}). */
    private static final long AHEAD_MICROS_MAX = 5_000_000;

    /** Timestamps must be below this limit, so that adding them cannot overflow. */
    private static final long TIMESTAMP_MAX = 1L << 61;

    private static final int REPORTED_STEP_BYTES = 4 << 10;

    private final ReplicaHost host;
    private final Traffic traffic = new Traffic();
    private RangeState state;
    private long reportedBytes;
    private long exports;
    private long heardClock; // the clock after the last hear that this replica executed; only queries use it

    /**
     * Creates an empty range in the heap.
     *
     * @param name the name of the range's group
     */
    public RangeMachine(String name, ReplicaHost host) {
        this.host = host;
        this.state =
                new RangeState(name.equals(GroupNames.of(GroupNames.FIRST)) ? Span.ALL : Span.NONE, new Versions());
    }

    RangeState state() {
        return state;
    }

    void replaceState(RangeState replacement) {
        state = replacement;
        reportSize();
    }

    @Override
    public Response apply(Context at, Request command) {
        long logTime = micros(at.logTime());
        Response response;
        if (command.hasBatch()) {
            Response.Builder all = Messages.response(Status.OK);
            for (Request one : command.getBatch().getRequestsList()) {
                all.addBatch(OutOfLine.get(() -> applyOne(logTime, one)));
            }
            response = all.build();
        } else {
            response = OutOfLine.get(() -> applyOne(logTime, command));
        }
        state.collect();
        reportSize();
        return response;
    }

    private Response applyOne(long logTime, Request command) {
        if (command.getFormat() >= Messages.FORMAT_2) {
            state.format = Messages.FORMAT_2;
        }
        return complete(
                isTime(command.getTime())
                                && isTime(command.getSeen())
                                && isTime(command.getFinish().getTimestamp())
                        ? execute(logTime, command)
                        : Messages.invalid("a time of the command is out of range"));
    }

    /**
     * Adds the range's clock and message format to a response. Format 1 is left out, because replicas compare their
     * responses, and the bytes must equal those from a replica that runs an earlier library version.
     */
    private Response complete(Response.Builder response) {
        return response.setClock(state.clock)
                .setFormat(state.format == Messages.FORMAT ? 0 : state.format)
                .build();
    }

    private void reportSize() {
        if (Math.abs(state.versions.bytes() - reportedBytes) >= REPORTED_STEP_BYTES) {
            reportedBytes = state.versions.bytes();
            host.onResized(reportedBytes, state.versions.hiddenBytes());
        }
    }

    static boolean isTime(long micros) {
        return micros >= 0 && micros < TIMESTAMP_MAX;
    }

    private Response.Builder execute(long logTime, Request command) {
        return switch (command.getKindCase()) {
            case COMMIT, PREPARE, DECIDE, ASK, HEAR -> executeTimed(logTime, command);
            case CLAIM -> claim(command.getClaim());
            case RELEASE -> {
                state.claims.release(command.getRelease());
                yield Messages.response(Status.OK);
            }
            case FINISH -> Commits.finish(state, command.getFinish());
            case FORGET -> Commits.forget(state, command.getForget());
            case EXPECT -> TransferSteps.expect(state, command.getExpect());
            case OFFER -> TransferSteps.offer(state, command.getOffer());
            case RECEIVE -> TransferSteps.receive(state, command.getReceive());
            case SEAL -> TransferSteps.seal(state, command.getSeal());
            case OPEN -> TransferSteps.open(state, command.getOpen(), command.getSeen());
            case DROP -> TransferSteps.drop(state, command.getDrop());
            default -> Messages.invalid(command.getKindCase() + " is no command of a range");
        };
    }

    private Response.Builder claim(Claim claim) {
        Claim.Builder stored = claim.toBuilder();
        if (claim.hasPin() && claim.getPin().getTimestamp() == 0) {
            stored.getPinBuilder().setTimestamp(state.clock);
        }
        return state.claims.put(stored.build()) ? turn(claim.getId()) : Messages.response(Status.HELD);
    }

    private Response.Builder turn(long claim) {
        return Messages.response(Status.OK).setAhead(state.claims.ahead(claim));
    }

    private Response.Builder executeTimed(long logTime, Request command) {
        if (command.getTime() > logTime + AHEAD_MICROS_MAX) {
            return Messages.response(Status.AHEAD).setTimestamp(logTime);
        }
        state.advanceClock(Math.max(command.getTime(), command.getSeen()));
        if (command.getTime() == 0) {
            state.followLog(logTime);
        }
        return switch (command.getKindCase()) {
            case COMMIT -> {
                traffic.count(command.getCommit());
                yield Commits.commit(state, command.getCommit());
            }
            case PREPARE -> {
                traffic.count(command.getPrepare().getPart());
                yield Commits.prepare(state, command.getPrepare());
            }
            case DECIDE -> {
                traffic.count(command.getDecide().getPart());
                yield Commits.decide(state, command.getDecide());
            }
            case ASK -> Commits.outcome(state, command.getAsk());
            default -> {
                heardClock = state.clock;
                yield Messages.response(Status.OK);
            }
        };
    }

    @Override
    public Response query(Request query) {
        if (!query.hasBatch()) {
            return OutOfLine.get(() -> queryOne(query));
        }
        Response.Builder all = Messages.response(Status.OK);
        for (int i = 0, bytes = 0; i < query.getBatch().getRequestsCount() && bytes < Reads.PAGE_BYTES; i++) {
            Request one = query.getBatch().getRequests(i);
            Response response = OutOfLine.get(() -> queryOne(one));
            all.addBatch(response);
            bytes += response.getSerializedSize();
        }
        return all.build();
    }

    private Response queryOne(Request query) {
        Response.Builder response = switch (query.getKindCase()) {
            case READ -> {
                traffic.count(query.getRead().getKeys().getStart());
                yield Reads.read(state, query.getRead());
            }
            case CHECK -> Commits.check(state, query.getCheck());
            case ASK -> Commits.outcome(state, query.getAsk());
            case CHANGES -> Reads.changes(state, query.getChanges());
            case EXPORT -> {
                exports++;
                yield TransferSteps.export(state, query.getExport());
            }
            case DESCRIBE -> describe(query);
            case TURN -> turn(query.getTurn());
            case ADVANCE -> advance(query.getAdvance());
            default -> Messages.invalid(query.getKindCase() + " is no query of a range");
        };
        return complete(response);
    }

    private Response.Builder advance(Advance advance) {
        if (heardClock > advance.getAbove()) {
            return Messages.response(Status.OK);
        }
        host.advanceClock(advance.getSource());
        return Messages.response(Status.BEHIND);
    }

    private Response.Builder describe(Request query) {
        Summary.Builder summary = Summaries.of(state, traffic, query)
                .setPinBytes(host.pinBytes())
                .setExports(exports)
                .addAllUnreachable(host.unreachable());
        host.status().ifPresent(group -> summary.addAllHosts(group.hosts()).setLeader(group.leader()));
        return Messages.response(Status.OK).setSummary(summary);
    }

    @Override
    public OptionalLong digest(Context at) {
        return OptionalLong.of(state.digest(at.slot()));
    }

    @Override
    public Snapshot snapshot() {
        List<Version> all = new ArrayList<>();
        state.versions.all().forEach(all::add);
        return state.snapshot(all, all.size());
    }

    @Override
    public void restore(InputStream in) throws IOException {
        replaceState(RangeState.restore(in, new Versions(), () -> {}));
    }

    /** {@return the instant as a timestamp, in microseconds since 1970} */
    public static long micros(Instant time) {
        return time.getEpochSecond() * 1_000_000 + time.getNano() / 1_000;
    }
}
