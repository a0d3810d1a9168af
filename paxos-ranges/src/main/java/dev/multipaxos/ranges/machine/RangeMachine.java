package dev.multipaxos.ranges.machine;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.ranges.wire.Span;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** The state machine of one range. It never throws an exception; an invalid request gets a response that rejects it. */
public final class RangeMachine implements StateMachine<Request, Answer> {

    /** How far a command's time may be ahead of log time (rule R9 in {@code docs/internals/ranges.md}). */
    private static final long AHEAD_MICROS_MAX = 5_000_000;

    /** Timestamps must be below this limit, so that adding them cannot overflow. */
    private static final long TIMESTAMP_MAX = 1L << 61;

    private final Supplier<Optional<GroupStatus>> status;
    private final Traffic traffic = new Traffic();
    private RangeState state;

    /**
     * Creates an empty range.
     *
     * @param name the name of the range's group
     * @param status returns the group's status on this host without blocking
     */
    public RangeMachine(String name, Supplier<Optional<GroupStatus>> status) {
        this.status = status;
        this.state = new RangeState(name.equals(GroupNames.of(GroupNames.FIRST)) ? Span.ALL : Span.NONE);
    }

    @Override
    public Answer apply(Context at, Request command) {
        Answer.Builder answer = isTime(command.getTime())
                        && isTime(command.getSeen())
                        && isTime(command.getFinish().getTimestamp())
                ? execute(at, command)
                : Messages.invalid("a time of the command is out of range");
        state.collect();
        return answer.setClock(state.clock).build();
    }

    private static boolean isTime(long micros) {
        return micros >= 0 && micros < TIMESTAMP_MAX;
    }

    private Answer.Builder execute(Context at, Request command) {
        return switch (command.getKindCase()) {
            case COMMIT, PREPARE, DECIDE, ASK, HEAR -> executeTimed(micros(at.logTime()), command);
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

    private Answer.Builder executeTimed(long logTime, Request command) {
        if (command.getTime() > logTime + AHEAD_MICROS_MAX) {
            return Messages.answer(Status.AHEAD).setTimestamp(logTime);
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
            case ASK -> Commits.ask(state, command.getAsk());
            default -> Messages.answer(Status.OK);
        };
    }

    @Override
    public Answer query(Request query) {
        Answer.Builder answer = switch (query.getKindCase()) {
            case READ -> {
                traffic.count(query.getRead().getKeys().getStart());
                yield Reads.read(state, query.getRead());
            }
            case CHECK -> Commits.check(state, query.getCheck());
            case ASK -> Commits.ask(state, query.getAsk());
            case CHANGES -> Reads.changes(state, query.getChanges());
            case EXPORT -> TransferSteps.export(state, query.getExport());
            case DESCRIBE -> describe(query.getDescribe());
            default -> Messages.invalid(query.getKindCase() + " is no query of a range");
        };
        return answer.setClock(state.clock).build();
    }

    private Answer.Builder describe(Measure measure) {
        Summary.Builder summary = Summaries.of(state, traffic, measure);
        status.get().ifPresent(group -> summary.addAllHosts(group.hosts()).setLeader(group.leader()));
        return Messages.answer(Status.OK).setSummary(summary);
    }

    @Override
    public OptionalLong digest(Context at) {
        return OptionalLong.of(state.digest(at.slot()));
    }

    @Override
    public Snapshot snapshot() {
        return state.snapshot();
    }

    @Override
    public void restore(InputStream in) throws IOException {
        state = RangeState.restore(in);
    }

    /** {@return the instant as a timestamp, in microseconds since 1970} */
    public static long micros(Instant time) {
        return time.getEpochSecond() * 1_000_000 + time.getNano() / 1_000;
    }
}
