package dev.multipaxos.wire;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.core.Value;
import dev.multipaxos.core.Voter;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.DiscoveryResponse;
import dev.multipaxos.wire.client.ReadTerms;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.stored.BootstrapConfirmedRecord;
import dev.multipaxos.wire.stored.Contacts;
import dev.multipaxos.wire.stored.LeaseLimit;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.RestartPoint;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** Generates random valid messages and records, with small and large numbers, and with empty and non-empty values. */
final class Samples {
    private final SplittableRandom random;

    Samples(long seed) {
        random = new SplittableRandom(seed);
    }

    Envelope envelope() {
        return new Envelope(random.nextLong(), id(), id(), id(), random.nextLong(), number(), number());
    }

    Ballot ballot() {
        return new Ballot(1 + number() / 2, id());
    }

    Ballot ballotOrZero() {
        return random.nextInt(3) == 0 ? Ballot.ZERO : ballot();
    }

    Bytes bytes() {
        return bytes(random.nextInt(4) == 0 ? 0 : random.nextInt(60));
    }

    private Bytes bytes(int length) {
        byte[] array = new byte[length];
        random.nextBytes(array);
        return Bytes.wrap(array);
    }

    Value value() {
        if (random.nextInt(8) == 0) {
            return random.nextBoolean()
                    ? new Value.Reconfigure(random.nextLong(), number(), configuration())
                    : new Value.Settled(slot());
        }
        return random.nextInt(4) == 0 ? Value.NO_OP : new Value.Batch(random.nextLong() >> random.nextInt(64), bytes());
    }

    private Configuration configuration() {
        List<Voter> voters = new ArrayList<>();
        boolean zones = random.nextInt(3) == 0;
        int node = 0;
        for (int i = random.nextInt(5); i >= 0; i--) {
            node += 1 + random.nextInt(200);
            voters.add(new Voter(node, random.nextInt(4) == 0 ? 0 : random.nextLong(), zones ? zone() : ""));
        }
        int count = zones ? (int) voters.stream().map(Voter::zone).distinct().count() : voters.size();
        int phase2 = 1 + random.nextInt(count);
        return new Configuration(new Quorums(count, count + 1 - phase2, phase2), voters);
    }

    private String zone() {
        return "zone " + random.nextInt(3);
    }

    Register register() {
        List<Register.Change> changes = new ArrayList<>();
        for (int i = random.nextInt(5); i > 0; i--) {
            changes.add(new Register.Change(random.nextLong(), slot()));
        }
        SlotRanges named = SlotRanges.of(1, 1 + random.nextInt(9)).with(20, 20 + random.nextInt(9));
        return new Register(number(), random.nextBoolean() ? null : configuration(), configuration(), named, changes);
    }

    private List<Contact> contacts() {
        List<Contact> contacts = new ArrayList<>();
        for (int i = random.nextInt(5); i > 0; i--) {
            contacts.add(new Contact(
                    id(),
                    text(),
                    number(),
                    random.nextInt(),
                    oneOf(Contact.Kind.values()),
                    random.nextBoolean() ? "" : zone()));
        }
        return contacts;
    }

    Contacts knownContacts() {
        return new Contacts(contacts());
    }

    private ChangeRequest changeRequest() {
        return new ChangeRequest(
                random.nextLong(),
                number(),
                Set.of(id()),
                Set.of(id()),
                idOrZero(),
                idOrZero(),
                random.nextBoolean(),
                random.nextBoolean() ? null : random.nextBoolean());
    }

    private ChangeStatus progress() {
        return new ChangeStatus(
                random.nextLong(),
                idOrZero(),
                number(),
                text(),
                random.nextBoolean(),
                number(),
                random.nextBoolean(),
                random.nextBoolean());
    }

    ControlMessage.Addresses addresses() {
        return new ControlMessage.Addresses(contacts());
    }

    ControlMessage.ChangeMembers changeMembers() {
        return new ControlMessage.ChangeMembers(changeRequest());
    }

    ControlMessage.ChangeProgress changeProgress() {
        return new ControlMessage.ChangeProgress(progress());
    }

    ClientMessage.Describe describe() {
        return new ClientMessage.Describe(anyLong());
    }

    ClientMessage.Description description() {
        return new ClientMessage.Description(
                anyLong(), bytes(), id(), register(), contacts(), idOrZero(), anyLong(), random.nextBoolean());
    }

    ClientMessage.ChangeMembers clientChange() {
        return new ClientMessage.ChangeMembers(changeRequest());
    }

    ClientMessage.ChangeProgress clientProgress() {
        return new ClientMessage.ChangeProgress(progress());
    }

    Message.PreVote preVote() {
        return new Message.PreVote(ballot(), number());
    }

    Message.PreVoteReply preVoteReply() {
        return new Message.PreVoteReply(ballot(), random.nextBoolean(), ballotOrZero(), number());
    }

    Message.Prepare prepare() {
        long fromSlot = slot();
        return new Message.Prepare(ballot(), fromSlot, Math.max(fromSlot, slot()), ballotOrZero());
    }

    Message.QuorumRead quorumRead() {
        return new Message.QuorumRead(anyLong());
    }

    Message.QuorumReadReply quorumReadReply() {
        return new Message.QuorumReadReply(anyLong(), number());
    }

    Message.TakeOver takeOver() {
        return new Message.TakeOver(ballot());
    }

    Message.Promise promise() {
        long coveredFrom = 1 + number() / 4;
        List<Message.Entry> entries = new ArrayList<>();
        long slot = coveredFrom - 1;
        for (int i = random.nextInt(6); i > 0; i--) {
            slot += 1 + random.nextInt(3);
            boolean chosen = random.nextBoolean();
            entries.add(new Message.Entry(slot, chosen ? ballotOrZero() : ballot(), value(), chosen));
        }
        long coveredTo = random.nextBoolean() ? Long.MAX_VALUE : Math.max(slot, coveredFrom) + random.nextInt(3);
        return new Message.Promise(
                ballot(),
                slot(),
                coveredFrom,
                coveredTo,
                entries,
                number(),
                number(),
                unknown(coveredFrom, coveredTo),
                random.nextBoolean());
    }

    /**
     * {@return ranges of lost slots} Each range lies before or after the slots that a chunk covers.
     */
    private List<Message.Unknown> unknown(long coveredFrom, long coveredTo) {
        List<Message.Unknown> unknown = new ArrayList<>();
        if (coveredFrom > 2 && random.nextInt(4) == 0) {
            unknown.add(new Message.Unknown(1, coveredFrom - 2, ballotOrZero()));
            unknown.add(new Message.Unknown(coveredFrom - 1, coveredFrom - 1, ballot()));
        }
        if (coveredTo < Long.MAX_VALUE - 9 && random.nextInt(4) == 0) {
            unknown.add(new Message.Unknown(coveredTo + 1 + random.nextInt(3), coveredTo + 4, ballot()));
        }
        return unknown;
    }

    Message.Accept accept() {
        return new Message.Accept(ballot(), slot(), value(), number());
    }

    Message.Accepted accepted() {
        SlotRanges slots = SlotRanges.EMPTY;
        long first = slot() / 2 + 1;
        for (int i = random.nextInt(5); i > 0; i--) {
            long last = first + random.nextInt(300);
            slots = slots.with(first, last);
            first = last + 2 + random.nextInt(300);
        }
        if (random.nextInt(8) == 0) {
            slots = slots.with(first, Long.MAX_VALUE);
        }
        return new Message.Accepted(slots.isEmpty() ? ballotOrZero() : ballot(), slots, number());
    }

    Message.Rejected rejected() {
        return new Message.Rejected(ballot());
    }

    Message.Heartbeat heartbeat() {
        return new Message.Heartbeat(ballot(), number(), number(), number(), number(), number());
    }

    Message.HeartbeatAck heartbeatAck() {
        return new Message.HeartbeatAck(ballot(), number(), number(), number(), number());
    }

    Message.Holds holds() {
        return new Message.Holds(number());
    }

    Message.CatchUpRequest catchUpRequest() {
        long from = 1 + number() / 2;
        return new Message.CatchUpRequest(from, from + number() / 2, random.nextBoolean());
    }

    Message.CatchUpReply catchUpReply() {
        List<Value> values = new ArrayList<>();
        for (int i = random.nextInt(6); i > 0; i--) {
            values.add(value());
        }
        return new Message.CatchUpReply(1 + number() / 2, values, number(), random.nextBoolean());
    }

    ControlMessage.Forward forward() {
        return new ControlMessage.Forward(anyLong(), commands(), random.nextInt(100_000), random.nextBoolean(), false);
    }

    ControlMessage.ForwardReceipt forwardReceipt() {
        return new ControlMessage.ForwardReceipt(anyLong(), number(), number());
    }

    ControlMessage.Fitness fitness() {
        Map<Integer, Long> distances = new TreeMap<>();
        for (int left = random.nextInt(5); left > 0; left--) {
            distances.put(id(), number());
        }
        return new ControlMessage.Fitness(
                new ControlMessage.Fitness.Purpose(
                        random.nextBoolean(),
                        random.nextBoolean(),
                        random.nextBoolean(),
                        random.nextBoolean(),
                        random.nextInt(9)),
                random.nextBoolean(),
                new ControlMessage.Fitness.Apply(
                        number(), number(), number(), number(), number(), random.nextBoolean(), random.nextBoolean()),
                new ControlMessage.Fitness.Machine(number(), number(), distances, distances, distances.keySet()),
                new ControlMessage.Fitness.Echo(anyLong(), anyLong(), number()));
    }

    ControlMessage.ForwardRefused forwardRefused() {
        return new ControlMessage.ForwardRefused(anyLong(), random.nextBoolean(), idOrZero());
    }

    ControlMessage.CommandRefused commandRefused() {
        return new ControlMessage.CommandRefused(anyLong(), anyLong(), 1 + number() / 2, "why " + anyLong());
    }

    ControlMessage.ReadIndex readIndex() {
        return new ControlMessage.ReadIndex(anyLong());
    }

    ControlMessage.ReadIndexReply readIndexReply() {
        return new ControlMessage.ReadIndexReply(anyLong(), random.nextBoolean(), number(), idOrZero());
    }

    ControlMessage.TransferLeadership handOver() {
        return new ControlMessage.TransferLeadership(idOrZero());
    }

    ControlMessage.TransferLeadershipRefused handOverRefused() {
        return new ControlMessage.TransferLeadershipRefused(idOrZero(), "why " + anyLong());
    }

    ControlMessage.DiskFull diskFull() {
        return new ControlMessage.DiskFull(
                random.nextBoolean() ? "" : "why " + anyLong(), anyLong() >>> 1, random.nextBoolean());
    }

    ControlMessage.ReplicaDigest copyDigest() {
        long upTo = slot();
        return new ControlMessage.ReplicaDigest(
                upTo,
                random.nextLong(),
                number(),
                random.nextLong(),
                random.nextInt(),
                bytes(4 * random.nextInt(4)),
                random.nextBoolean() ? OptionalLong.empty() : OptionalLong.of(anyLong()),
                random.nextBoolean() ? HistoryDigest.NONE : new HistoryDigest(1, upTo, anyLong()),
                random.nextBoolean());
    }

    ControlMessage.ServiceRequest serviceRequest() {
        return new ControlMessage.ServiceRequest(anyLong(), bytes());
    }

    ControlMessage.ServiceResponse serviceResponse() {
        ControlMessage.ServiceResponse.Status[] all = ControlMessage.ServiceResponse.Status.values();
        return new ControlMessage.ServiceResponse(anyLong(), all[random.nextInt(all.length)], bytes());
    }

    private ControlMessage.SnapshotId snapshotId() {
        return new ControlMessage.SnapshotId(slot(), number(), random.nextInt());
    }

    ControlMessage.SnapshotOffer snapshotOffer() {
        return new ControlMessage.SnapshotOffer(snapshotId());
    }

    ControlMessage.SnapshotRequest snapshotRequest() {
        ControlMessage.SnapshotId id = snapshotId();
        return new ControlMessage.SnapshotRequest(id, random.nextBoolean() ? id.bytes() : id.bytes() / 3, idOrZero());
    }

    ControlMessage.SnapshotChunk snapshotChunk() {
        Bytes part = bytes();
        long offset = number() / 2;
        ControlMessage.SnapshotId id = new ControlMessage.SnapshotId(slot(), offset + part.length(), random.nextInt());
        return new ControlMessage.SnapshotChunk(id, offset, part);
    }

    ControlMessage.SnapshotWanted snapshotWanted() {
        return new ControlMessage.SnapshotWanted(slot());
    }

    ControlMessage.SnapshotGone snapshotGone() {
        return new ControlMessage.SnapshotGone(snapshotId());
    }

    Record.Promised promised() {
        return new Record.Promised(ballot());
    }

    Record.Accepted acceptedRecord() {
        return new Record.Accepted(slot(), ballot(), value());
    }

    Record.Chosen chosen() {
        return new Record.Chosen(slot(), value());
    }

    Record.ChosenUpTo chosenUpTo() {
        return new Record.ChosenUpTo(number());
    }

    Record.Installed installed() {
        return new Record.Installed(slot());
    }

    PeerStorageRecord peerStorageRecord() {
        return new PeerStorageRecord(
                id(),
                random.nextLong() | 1,
                number(),
                number(),
                anyLong(),
                anyLong(),
                random.nextBoolean() ? null : restartPoint());
    }

    LeaseLimit leaseLimit() {
        return new LeaseLimit(number());
    }

    BootstrapConfirmedRecord bootstrapConfirmedRecord() {
        return new BootstrapConfirmedRecord(random.nextLong() | 1);
    }

    ControlMessage.PinRequest pinRequest() {
        return new ControlMessage.PinRequest();
    }

    ControlMessage.PinReply pinReply() {
        return new ControlMessage.PinReply(anyLong());
    }

    ControlMessage.Probe probe() {
        List<Integer> voters = random.ints(random.nextInt(4), 1, 1_000).boxed().toList();
        return new ControlMessage.Probe(
                anyLong(),
                random.nextInt(8) == 0,
                random.nextBoolean(),
                number(),
                new ControlMessage.Probe.Votes(random.nextBoolean(), voters, List.of(1 + random.nextInt(1_000))));
    }

    ControlMessage.ResponsePending responsePending() {
        return new ControlMessage.ResponsePending(random.nextBoolean());
    }

    Hello.Member member() {
        return new Hello.Member(
                id(),
                random.nextLong(),
                id(),
                id(),
                idOrZero(),
                random.nextLong(),
                number(),
                number(),
                BootstrapConfigCodec.encode(bootstrapConfig()),
                anyLong(),
                levels(),
                random.nextBoolean() ? "" : text(),
                random.nextInt(),
                oneOf(Contact.Kind.values()),
                random.nextBoolean() ? 0 : random.nextLong(),
                random.nextBoolean() ? "" : zone(),
                anyLong(),
                random.nextBoolean() ? null : restartPoint());
    }

    private RestartPoint restartPoint() {
        return new RestartPoint(number(), number(), random.nextLong() | 1);
    }

    Requirement requirement() {
        return new Requirement(
                levels(), text(), random.nextBoolean(), random.nextBoolean() ? Map.of() : Map.of(text(), text()));
    }

    FeatureLevels levels() {
        return random.nextBoolean() ? FeatureLevels.NONE : new FeatureLevels(id(), idOrZero(), idOrZero(), idOrZero());
    }

    Hello.Client client() {
        return new Hello.Client(id(), anyLong(), id());
    }

    Hello.Refusal refusal() {
        Hello.Cause cause = oneOf(Hello.Cause.values());
        Hello.Exclusion exclusion =
                random.nextBoolean() ? null : new Hello.Exclusion(cause, anyLong(), id(), anyLong(), number());
        return new Hello.Refusal(id(), text() + " ≠ α", exclusion);
    }

    BootstrapConfig bootstrapConfig() {
        List<BootstrapConfig.InitialMember> members = new ArrayList<>();
        boolean zones = random.nextInt(3) == 0;
        int node = 0;
        for (int i = random.nextInt(5); i >= 0; i--) {
            node += 1 + random.nextInt(200);
            members.add(new BootstrapConfig.InitialMember(node, text(), zones ? zone() : ""));
        }
        int voters = zones
                ? (int) members.stream()
                        .map(BootstrapConfig.InitialMember::zone)
                        .distinct()
                        .count()
                : members.size();
        int phase1 = 1 + random.nextInt(voters);
        int phase2 = 1 + random.nextInt(voters);
        return new BootstrapConfig(
                id(), id(), id(), id(), zones ? BootstrapConfig.ZONES : text(), phase1, phase2, members);
    }

    BootstrapConfig restoredRecord() {
        return bootstrapConfig()
                .withOrigin(new BootstrapConfig.Origin(
                        anyLong(), anyLong(), number(), id(), random.nextBoolean(), number()));
    }

    SnapshotPart.Header snapshotHeader() {
        return new SnapshotPart.Header(
                number(),
                anyLong(),
                anyLong(),
                id(),
                random.nextInt(20_000),
                levels(),
                random.nextBoolean() ? null : register());
    }

    SnapshotPart.Configuration snapshotConfiguration() {
        return new SnapshotPart.Configuration(slot(), bootstrapConfig());
    }

    SnapshotPart.Session snapshotSession() {
        return new SnapshotPart.Session(anyLong(), anyLong(), slot(), random.nextInt(5_000));
    }

    SnapshotPart.CachedResult snapshotAnswer() {
        return new SnapshotPart.CachedResult(slot(), bytes());
    }

    ClientMessage.Submit submit() {
        return new ClientMessage.Submit(anyLong(), commands());
    }

    ClientMessage.Query query() {
        Guarantee guarantee = oneOf(Guarantee.values());
        return new ClientMessage.Query(anyLong(), new ReadTerms(guarantee, number(), number()), anyLong(), bytes());
    }

    ClientMessage.Results results() {
        List<ClientMessage.Result> results = new ArrayList<>();
        for (int i = random.nextInt(6); i > 0; i--) {
            results.add(new ClientMessage.Result(anyLong(), number(), status(), bytes()));
        }
        return new ClientMessage.Results(results, number());
    }

    ClientMessage.QueryResult queryResult() {
        return new ClientMessage.QueryResult(anyLong(), status(), bytes(), number(), errorCode());
    }

    ClientMessage.NotLeader notLeader() {
        Map<Integer, String> members = new TreeMap<>();
        for (int i = random.nextInt(6); i > 0; i--) {
            members.put(id(), text());
        }
        return new ClientMessage.NotLeader(anyLong(), idOrZero(), members, random.nextBoolean() ? "" : text());
    }

    ClientMessage.Routed routed() {
        return new ClientMessage.Routed(id(), bytes());
    }

    ClientMessage.Named named() {
        return new ClientMessage.Named(text(), anyLong(), bytes());
    }

    ClientMessage.Unrouted unrouted() {
        return new ClientMessage.Unrouted(
                anyLong(), random.nextBoolean(), text(), List.of(text(), text()).subList(0, random.nextInt(3)));
    }

    ClientMessage.HostRequest hostRequest() {
        return new ClientMessage.HostRequest(
                ClientProto.HostRequest.newBuilder()
                        .setId(anyLong())
                        .setTaskValue(task())
                        .setGroup(text())
                        .setHost(idOrZero())
                        .setNumber(idOrZero()),
                bytes());
    }

    /** {@return the number of a task, which may be unknown to this version} */
    private int task() {
        return 1 + random.nextInt(20);
    }

    ClientMessage.Discover discover() {
        return new ClientMessage.Discover(random.nextBoolean(), text(), runs());
    }

    ClientMessage.Init init() {
        return new ClientMessage.Init(runs());
    }

    ClientMessage.InitState initState() {
        return new ClientMessage.InitState(runs(), random.nextBoolean(), text());
    }

    private List<Long> runs() {
        return random.longs(random.nextInt(4)).boxed().toList();
    }

    ClientMessage.Discovered discovered() {
        ClientMessage.Description view = new ClientMessage.Description(
                0, Bytes.utf8("record"), id(), register(), contacts(), idOrZero(), anyLong(), false);
        return new ClientMessage.Discovered(
                random.nextBoolean()
                        ? new DiscoveryResponse.Empty(
                                text(), text(), idOrZero(), text(), zone(), random.nextBoolean(), anyLong())
                        : new DiscoveryResponse.Initialized(
                                text(),
                                view,
                                random.nextBoolean(),
                                List.of(id()),
                                List.of(id(), id()),
                                idOrZero(),
                                text(),
                                random.nextBoolean(),
                                idOrZero()));
    }

    ClientMessage.Locate locate() {
        return new ClientMessage.Locate(anyLong(), text());
    }

    ClientMessage.Located located() {
        return new ClientMessage.Located(
                anyLong(),
                idOrZero(),
                List.of(id(), id(), id()).subList(0, random.nextInt(4)),
                oneOf(ClientMessage.Presence.values()),
                idOrZero(),
                random.nextBoolean());
    }

    Command command() {
        Command.Kind kind = oneOf(Command.Kind.values());
        if (kind != Command.Kind.APPLY && kind != Command.Kind.SKIP) {
            return new Command(
                    kind, random.nextLong(), 0, number(), kind == Command.Kind.RAISE ? bytes() : Bytes.EMPTY);
        }
        long sequence = slot();
        return new Command(
                kind,
                random.nextLong(),
                sequence,
                random.nextLong(sequence + 1),
                kind == Command.Kind.SKIP ? Bytes.EMPTY : bytes());
    }

    List<Command> commandList() {
        List<Command> commands = new ArrayList<>();
        for (int i = random.nextInt(5); i > 0; i--) {
            commands.add(command());
        }
        return commands;
    }

    Bytes commands() {
        return Commands.encode(commandList());
    }

    ClientMessage.AdminRequest operate() {
        return new ClientMessage.AdminRequest(ClientProto.AdminRequest.newBuilder()
                .setId(anyLong())
                .setTaskValue(task())
                .setNode(idOrZero())
                .setSlot(number())
                .setBytes(number())
                .setChecksum(random.nextInt())
                .setOffset(number())
                .setMaxBytes(idOrZero())
                .setReadIndex(random.nextBoolean())
                .setLease(anyLong())
                .setLeaseHoldsLog(random.nextBoolean())
                .setLeaseEnds(random.nextBoolean()));
    }

    ClientMessage.AdminResponse operated() {
        return new ClientMessage.AdminResponse(
                anyLong(), status(), number(), number(), random.nextInt(), bytes(), errorCode());
    }

    private ErrorCode errorCode() {
        return ErrorCode.fromNumber(random.nextInt(4));
    }

    private ClientMessage.Status status() {
        return oneOf(ClientMessage.Status.values());
    }

    private <T> T oneOf(T[] all) {
        return all[random.nextInt(all.length)];
    }

    private String text() {
        return "host-" + random.nextInt(1000) + ":" + random.nextInt(65536);
    }

    /** {@return a positive or negative long of any magnitude} */
    private long anyLong() {
        return random.nextLong() >> random.nextInt(64);
    }

    /** {@return a non-negative number of any magnitude below 2^62} */
    private long number() {
        return random.nextLong() >>> (2 + random.nextInt(62));
    }

    private long slot() {
        return 1 + number();
    }

    private int id() {
        return 1 + random.nextInt(Integer.MAX_VALUE >>> random.nextInt(31));
    }

    private int idOrZero() {
        return random.nextInt(3) == 0 ? 0 : id();
    }
}
