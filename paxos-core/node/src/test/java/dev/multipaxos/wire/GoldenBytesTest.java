package dev.multipaxos.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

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
import dev.multipaxos.wire.client.FeedRequest;
import dev.multipaxos.wire.client.FeedResponse;
import dev.multipaxos.wire.client.ReadTerms;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import dev.multipaxos.wire.proto.ClientProto.HostRequest.HostTask;
import dev.multipaxos.wire.stored.BootstrapConfirmedRecord;
import dev.multipaxos.wire.stored.Contacts;
import dev.multipaxos.wire.stored.LeaseLimit;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.SnapshotPart;
import dev.multipaxos.wire.stored.StoredCursor;
import dev.multipaxos.wire.stored.StoredMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Compares an encoded example of every format with a golden file, so that a format change is visible in review. Every
 * line of the file must remain decodable permanently: lines may be added, but changing a line requires a new {@link
 * Hello#PROTOCOL_VERSION}. {@code -Dgolden.update=true} regenerates the file.
 */
class GoldenBytesTest {
    private static final long LIFE = 0x0102030405060708L;
    private static final Configuration MEMBERS =
            new Configuration(Quorums.majority(3), List.of(new Voter(1, 11), new Voter(2, 22), new Voter(4, 44)));
    private static final Configuration ZONES = new Configuration(
            new Quorums(2, 1, 2),
            List.of(new Voter(1, 11, "east"), new Voter(2, 22, "east"), new Voter(4, 44, "west")));
    private static final Register REGISTER =
            Register.founded(Configuration.majority(1, 2, 3)).after(42, new Value.Reconfigure(5, 0, MEMBERS));
    private static final List<Contact> CONTACTS =
            List.of(new Contact(1, "a.example:7001", 3), new Contact(4, "d.example:7001", 1));
    private static final ChangeRequest WISH = new ChangeRequest(5, 0, Set.of(3), Set.of(4), 0, 0, false, null);
    private static final ChangeStatus PROGRESS = new ChangeStatus(5, 4, 300, "it is away", false);
    private static final Path FILE = Path.of("src", "test", "resources", "dev", "multipaxos", "wire", "golden.txt");

    private static final Ballot BALLOT = new Ballot(7, 2);
    private static final FeatureLevels LEVELS = new FeatureLevels(1, 2, 3 << 20, 16 << 20);
    private static final Command COMMAND =
            new Command(Command.Kind.APPLY, 0x0102030405060708L, 300, 299, Bytes.utf8("put"));
    private static final Value.Batch BATCH = new Value.Batch(1_790_000_000_000L, Commands.encode(List.of(COMMAND)));

    @Test
    void the_wire_and_disk_encodings_match_the_golden_file() throws IOException {
        Map<String, String> now = new LinkedHashMap<>();
        for (Map.Entry<String, Object> example : examples().entrySet()) {
            Format format = Format.named(formatOf(example.getKey()));
            Bytes encoded = format.encode().apply(example.getValue());
            now.put(example.getKey(), HexFormat.of().formatHex(encoded.toArray()));
        }
        assertThat(now.keySet().stream().map(GoldenBytesTest::formatOf))
                .as("the formats that the examples cover")
                .containsAll(Format.all().stream().map(Format::name).toList());

        if (Boolean.getBoolean("golden.update")) {
            Files.createDirectories(FILE.getParent());
            Files.writeString(
                    FILE,
                    now.entrySet().stream()
                            .map(line -> line.getKey() + " = " + line.getValue() + "\n")
                            .collect(Collectors.joining()));
        }
        Map<String, String> golden = golden();
        assertThat(now)
                .as("if the change is intended, run with -Dgolden.update=true and update docs/internals/wire.md")
                .isEqualTo(golden);

        Map<String, Object> examples = examples();
        for (Map.Entry<String, String> line : golden.entrySet()) {
            Format format = Format.named(formatOf(line.getKey()));
            assertThat(format.decode().decode(Bytes.wrap(HexFormat.of().parseHex(line.getValue()))))
                    .as(line.getKey())
                    .isEqualTo(examples.get(line.getKey()));
        }
    }

    @Test
    void the_cluster_id_matches_its_golden_value() {
        Bytes encoded = BootstrapConfigCodec.encode(sampleBootstrapRecord());

        assertThat(BootstrapConfigCodec.clusterId(encoded)).isEqualTo(5162005580712845148L);
    }

    static Map<String, String> golden() throws IOException {
        Map<String, String> golden = new LinkedHashMap<>();
        for (String line : Files.readAllLines(FILE, UTF_8)) {
            int separator = line.indexOf(" = ");
            golden.put(line.substring(0, separator), line.substring(separator + 3));
        }
        return golden;
    }

    /**
     * {@return the format name of an example} In an example's name, the text before the first space is the format, and
     * the rest identifies the case.
     */
    private static String formatOf(String example) {
        int blank = example.indexOf(' ');
        return blank < 0 ? example : example.substring(0, blank);
    }

    private static Map<String, Object> examples() {
        Map<String, Object> all = new LinkedHashMap<>();
        peer(all, "PreVote", new Message.PreVote(BALLOT, 41));
        peer(all, "PreVoteReply", new Message.PreVoteReply(BALLOT, true, Ballot.ZERO, 41));
        peer(all, "PreVoteReply refused", new Message.PreVoteReply(BALLOT, false, new Ballot(9, 3), 41));
        peer(all, "Prepare", new Message.Prepare(BALLOT, 42));
        peer(all, "Prepare resumed", new Message.Prepare(BALLOT, 42, 300));
        peer(all, "Prepare that releases a ballot", new Message.Prepare(BALLOT, 42, 42, new Ballot(6, 3)));
        peer(
                all,
                "Promise",
                new Message.Promise(
                        BALLOT,
                        42,
                        42,
                        Long.MAX_VALUE,
                        List.of(
                                new Message.Entry(42, new Ballot(6, 1), BATCH, false),
                                new Message.Entry(44, Ballot.ZERO, Value.NO_OP, true)),
                        41,
                        40));
        peer(
                all,
                "Promise unknown",
                new Message.Promise(
                        BALLOT,
                        42,
                        42,
                        43,
                        List.of(),
                        41,
                        40,
                        List.of(
                                new Message.Unknown(44, 300, new Ballot(6, 1)),
                                new Message.Unknown(301, 301, Ballot.ZERO))));
        peer(all, "Promise with-more", new Message.Promise(BALLOT, 42, 42, 43, List.of(), 41, 40, List.of(), true));
        peer(all, "Accept", new Message.Accept(BALLOT, 43, BATCH, 42));
        peer(all, "Accept of-no-op", new Message.Accept(BALLOT, 43, Value.NO_OP, 42));
        peer(
                all,
                "Accept of-empty-batch",
                new Message.Accept(BALLOT, 43, new Value.Batch(1_790_000_000_000L, Bytes.EMPTY), 42));
        peer(all, "Accepted", new Message.Accepted(BALLOT, SlotRanges.of(43, 43).with(50, 300), 42));
        peer(all, "Accepted no-slot", new Message.Accepted(BALLOT, SlotRanges.EMPTY, 42));
        peer(all, "Rejected", new Message.Rejected(BALLOT));
        peer(all, "Heartbeat", new Message.Heartbeat(BALLOT, 43, 40, 5));
        peer(all, "Heartbeat that asks for a lease", new Message.Heartbeat(BALLOT, 43, 40, 5, 250_000_000, 7));
        peer(all, "HeartbeatAck", new Message.HeartbeatAck(BALLOT, 43, 5));
        peer(all, "HeartbeatAck that grants a lease", new Message.HeartbeatAck(BALLOT, 43, 5, 250_000_000, 7));
        peer(all, "Holds", new Message.Holds(40));
        peer(all, "CatchUpRequest", new Message.CatchUpRequest(1, 40));
        peer(all, "CatchUpReply", new Message.CatchUpReply(1, List.of(BATCH, Value.NO_OP, BATCH), 43));
        peer(all, "CatchUpRequest for several parts", new Message.CatchUpRequest(1, 40, true));
        peer(all, "CatchUpReply that another part follows", new Message.CatchUpReply(1, List.of(BATCH), 43, true));
        peer(all, "TakeOver", new Message.TakeOver(BALLOT));
        peer(all, "QuorumRead", new Message.QuorumRead(1L << 41));
        peer(all, "QuorumReadReply", new Message.QuorumReadReply(1L << 41, 40));
        peer(all, "HandOver", new ControlMessage.TransferLeadership(3));
        peer(all, "HandOverRefused", new ControlMessage.TransferLeadershipRefused(3, "node 3 is no member"));
        peer(all, "Forward", new ControlMessage.Forward(11, BATCH.commands(), 0, false, false));
        peer(all, "ForwardRefused", new ControlMessage.ForwardRefused(11, true, 3));
        peer(all, "CommandRefused", new ControlMessage.CommandRefused(11, 77, 5, "it cannot be decoded"));
        peer(all, "ReadIndex", new ControlMessage.ReadIndex(12));
        peer(all, "ReadIndexReply", new ControlMessage.ReadIndexReply(12, true, 43, 3));
        ControlMessage.SnapshotId snapshot = new ControlMessage.SnapshotId(43, 1 << 20, 0xdeadbeef);
        peer(all, "SnapshotOffer", new ControlMessage.SnapshotOffer(snapshot));
        peer(all, "SnapshotRequest", new ControlMessage.SnapshotRequest(snapshot, 1 << 18, 1 << 17));
        peer(all, "SnapshotChunk", new ControlMessage.SnapshotChunk(snapshot, 1 << 18, Bytes.utf8("part")));
        peer(all, "SnapshotGone", new ControlMessage.SnapshotGone(snapshot));
        peer(all, "SnapshotWanted", new ControlMessage.SnapshotWanted(7));
        peer(all, "DiskFull", new ControlMessage.DiskFull("1000 bytes are left"));
        peer(
                all,
                "CopyDigest",
                new ControlMessage.ReplicaDigest(
                        43,
                        0x1122334455667788L,
                        5,
                        0x5566778899aabbccL,
                        0,
                        Bytes.utf8("markmark"),
                        OptionalLong.of(7),
                        HistoryDigest.NONE,
                        false));
        peer(
                all,
                "CopyDigest with a history",
                ControlMessage.ReplicaDigest.of(new HistoryDigest(3, 43, 0x1122334455667788L), true));
        peer(
                all,
                "CopyDigest with a format",
                new ControlMessage.ReplicaDigest(
                        43, 0, 5, 6, 7, Bytes.EMPTY, OptionalLong.empty(), HistoryDigest.NONE, false));
        peer(all, "ServiceRequest", new ControlMessage.ServiceRequest(5, Bytes.utf8("begin")));
        for (ControlMessage.ServiceResponse.Status status : ControlMessage.ServiceResponse.Status.values()) {
            peer(all, "ServiceResponse " + status, new ControlMessage.ServiceResponse(5, status, Bytes.utf8("text")));
        }
        peer(all, "PinRequest", new ControlMessage.PinRequest());
        peer(all, "PinReply", new ControlMessage.PinReply(0x1122334455667788L));
        peer(all, "Forward with a timeout", new ControlMessage.Forward(11, BATCH.commands(), 900, false, false));
        peer(all, "Forward that sheds", new ControlMessage.Forward(11, BATCH.commands(), 900, true, false));
        peer(all, "ForwardReceipt", new ControlMessage.ForwardReceipt(11, 4, 6));
        peer(
                all,
                "Fitness",
                new ControlMessage.Fitness(
                        new ControlMessage.Fitness.Purpose(true, true, true, false, 2),
                        true,
                        new ControlMessage.Fitness.Apply(3, 4, 5, 6, 7, true, false),
                        new ControlMessage.Fitness.Machine(8, 9, Map.of(2, 10L), Map.of(), Set.of()),
                        new ControlMessage.Fitness.Echo(-11, 12, 13)));
        peer(
                all,
                "Fitness with stalls",
                new ControlMessage.Fitness(
                        ControlMessage.Fitness.Purpose.INFORM,
                        true,
                        ControlMessage.Fitness.Apply.UNKNOWN,
                        new ControlMessage.Fitness.Machine(0, 0, Map.of(2, 10L), Map.of(3, 14L), Set.of(3)),
                        ControlMessage.Fitness.Echo.NONE));
        peer(all, "Probe", new ControlMessage.Probe(-5, false, false, 0));
        peer(all, "Probe response", new ControlMessage.Probe(5, true, true, 7));
        peer(all, "ResponsePending", new ControlMessage.ResponsePending(true));
        peer(all, "Addresses", new ControlMessage.Addresses(CONTACTS));
        peer(all, "ChangeMembers", new ControlMessage.ChangeMembers(WISH));
        peer(all, "ChangeProgress", new ControlMessage.ChangeProgress(PROGRESS));
        peer(
                all,
                "ChangeProgress of-members-that-govern",
                new ControlMessage.ChangeProgress(new ChangeStatus(5, 0, 0, "", false, 42, false, true)));
        all.put("record.Promised", new Record.Promised(BALLOT));
        all.put("record.Accepted", new Record.Accepted(43, BALLOT, BATCH));
        all.put("record.Accepted no-op", new Record.Accepted(43, BALLOT, Value.NO_OP));
        all.put("record.Chosen", new Record.Chosen(43, BATCH));
        all.put("record.ChosenUpTo", new Record.ChosenUpTo(43));
        all.put("record.Installed", new Record.Installed(43));
        all.put("record.Pinned", new PeerStorageRecord(3, 0x1122334455667788L, 0, 0, 0, 0, null));
        all.put("record.Pinned seen", new PeerStorageRecord(3, 0x1122334455667788L, 4, 1 << 20, 0, 0, null));
        all.put(
                "record.Pinned in a cluster",
                new PeerStorageRecord(3, 0x1122334455667788L, 4, 1 << 20, 0x8877665544332211L, 0, null));
        all.put("record.Confirmed", new BootstrapConfirmedRecord(0x1122334455667788L));
        all.put("record.LeaseLimit", new LeaseLimit(250_000_000));
        all.put("record.Contacts", new Contacts(CONTACTS));
        all.put("record.Accepted change", new Record.Accepted(43, BALLOT, new Value.Reconfigure(5, 0, MEMBERS)));
        all.put(
                "record.Accepted change-with-zones",
                new Record.Accepted(43, BALLOT, new Value.Reconfigure(5, 0, ZONES)));
        all.put("record.Accepted end-of-change", new Record.Accepted(43, BALLOT, new Value.Settled(42)));
        all.put("hello.Member", memberHello(0, FeatureLevels.NONE, "", 0, Contact.Kind.UNKNOWN, 0, ""));
        all.put("hello.Member with-life", memberHello(LIFE, FeatureLevels.NONE, "", 0, Contact.Kind.UNKNOWN, 0, ""));
        all.put("hello.Member with-levels", memberHello(LIFE, LEVELS, "", 0, Contact.Kind.UNKNOWN, 0, ""));
        all.put(
                "hello.Member with-address",
                memberHello(LIFE, LEVELS, "a.example:7001", 0, Contact.Kind.UNKNOWN, 0, ""));
        all.put(
                "hello.Member with-first-change",
                memberHello(LIFE, LEVELS, "a.example:7001", 0, Contact.Kind.UNKNOWN, 0x1122334455667788L, ""));
        all.put(
                "hello.Member with-zone",
                memberHello(LIFE, LEVELS, "a.example:7001", -1, Contact.Kind.WITNESS, 0x1122334455667788L, "east"));
        all.put("hello.Client for a member", new Hello.Client(1, 0x5566778899aabbccL, 1).forMember(3));
        all.put("hello.Client", new Hello.Client(1, 0x5566778899aabbccL, 1));
        all.put("hello.Refusal", new Hello.Refusal(1, "another cluster: look at the addresses", null));
        for (Hello.Cause cause : Hello.Cause.values()) {
            all.put(
                    "hello.Refusal " + cause,
                    new Hello.Refusal(1, "gone", new Hello.Exclusion(cause, 0x5566778899aabbccL, 2, 77, 4)));
        }
        all.put(
                "client.ChangeMembers count-zones",
                new ClientMessage.ChangeMembers(new ChangeRequest(5, 0, Set.of(3), Set.of(4), 3, 1, false, true)));
        all.put("FoundingRecord", sampleBootstrapRecord());
        all.put(
                "FoundingRecord.restored",
                sampleBootstrapRecord().withOrigin(new BootstrapConfig.Origin(0x0102030405060708L, 9, 43, 2, true, 0)));
        all.put(
                "FoundingRecord.restored with-gap",
                sampleBootstrapRecord().withOrigin(new BootstrapConfig.Origin(8, 9, 43, 2, false, 1L << 33)));
        all.put(
                "FoundingRecord with-zones",
                new BootstrapConfig(
                        1,
                        1024,
                        1 << 20,
                        4 << 20,
                        BootstrapConfig.ZONES,
                        1,
                        2,
                        List.of(
                                new BootstrapConfig.InitialMember(1, "a.example:7001", "east"),
                                new BootstrapConfig.InitialMember(2, "b.example:7001", "east"),
                                new BootstrapConfig.InitialMember(3, "c.example:7001", "west"))));
        all.put("Register", REGISTER);
        all.put("Levels", LEVELS);
        all.put("Requirement", new Requirement(LEVELS, "another storage speaks for node 2", false));
        all.put("Requirement of-a-different-state", new Requirement(LEVELS, "node 2 has another state", true));
        all.put("Requirement with-stores", new Requirement(LEVELS, "").withStores(Map.of("a", "/stores", "b", "")));
        all.put("client.Submit with a timeout", new ClientMessage.Submit(9, BATCH.commands(), 2_500, false));
        all.put("client.Submit that sheds", new ClientMessage.Submit(9, BATCH.commands(), 2_500, true));
        all.put("client.Submit", new ClientMessage.Submit(9, BATCH.commands()));
        all.put("client.Query by lease", new ClientMessage.Query(10, Guarantee.LEASE, Bytes.utf8("get")));
        all.put("client.Query", new ClientMessage.Query(10, Guarantee.LINEARIZABLE, Bytes.utf8("get")));
        for (ClientMessage.Status status : ClientMessage.Status.values()) {
            all.put(
                    "client.Results " + status,
                    new ClientMessage.Results(List.of(
                            new ClientMessage.Result(77, 300, status, Bytes.utf8("answer")),
                            new ClientMessage.Result(77, 301, ClientMessage.Status.OK, Bytes.EMPTY))));
        }
        all.put(
                "client.Query of what changes",
                new ClientMessage.Query(10, new ReadTerms(Guarantee.QUORUM), Digest.NOTHING, Bytes.utf8("get")));
        all.put("client.Query without the leader", new ClientMessage.Query(10, Guarantee.QUORUM, Bytes.utf8("get")));
        all.put(
                "client.Query of an age",
                new ClientMessage.Query(10, new ReadTerms(Guarantee.LOCAL, 40, 1_000_000), 0, Bytes.utf8("get")));
        all.put(
                "client.QueryResult with its slot",
                new ClientMessage.QueryResult(10, ClientMessage.Status.OK, Bytes.utf8("it"), 40));
        all.put("client.QueryResult", new ClientMessage.QueryResult(10, ClientMessage.Status.OK, Bytes.utf8("it")));
        all.put(
                "client.NotLeader",
                new ClientMessage.NotLeader(9, 2, new TreeMap<>(Map.of(1, "a.example:7001", 2, "b.example:7001"))));
        all.put(
                "client.NotLeader diskFull",
                new ClientMessage.NotLeader(9, 0, Map.of(1, "a.example:7001"), "the disk of node 1 is nearly full"));
        all.put("client.Describe", new ClientMessage.Describe(7));
        all.put(
                "client.Description",
                new ClientMessage.Description(
                        7,
                        BootstrapConfigCodec.encode(sampleBootstrapRecord()),
                        2,
                        REGISTER,
                        CONTACTS,
                        0,
                        InstanceId.UNKNOWN,
                        false));
        all.put(
                "client.Description with-leader",
                new ClientMessage.Description(
                        7,
                        BootstrapConfigCodec.encode(sampleBootstrapRecord()),
                        2,
                        REGISTER,
                        CONTACTS,
                        4,
                        InstanceId.UNKNOWN,
                        false));
        all.put("client.ChangeMembers", new ClientMessage.ChangeMembers(WISH));
        all.put("client.ChangeProgress", new ClientMessage.ChangeProgress(PROGRESS));
        all.put(
                "client.Operate",
                new ClientMessage.AdminRequest(ClientMessage.AdminRequest.builder(Task.SNAPSHOT_PART)
                        .setId(7)
                        .setSlot(43)
                        .setBytes(9_000)
                        .setChecksum(0x01020304)
                        .setOffset(4_096)
                        .setMaxBytes(512)));
        all.put("client.Operate with-node", new ClientMessage.AdminRequest(Task.TRANSFER_LEADERSHIP, 2, 0));
        all.put(
                "client.Operate rotate-keys",
                new ClientMessage.AdminRequest(ClientMessage.AdminRequest.builder(Task.ROTATE_KEYS)
                        .setSlot(7)
                        .setBytes(9)));
        all.put(
                "client.Operate read-index",
                new ClientMessage.AdminRequest(
                        ClientMessage.AdminRequest.builder(Task.STATUS).setReadIndex(true)));
        all.put("client.Operated refused", ClientMessage.AdminResponse.refused(7, ErrorCode.UNSUPPORTED, "no"));
        all.put(
                "client.QueryResult denied",
                new ClientMessage.QueryResult(
                        7, ClientMessage.Status.QUERY_FAILED, Bytes.utf8("no"), 0, ErrorCode.DENIED));
        all.put(
                "client.Operated",
                new ClientMessage.AdminResponse(
                        7, ClientMessage.Status.OK, 43, 9_000, 0x01020304, Bytes.utf8("a part")));
        all.put("client.Routed", new ClientMessage.Routed(5, Bytes.utf8("a frame")));
        all.put("client.Locate", new ClientMessage.Locate(7, "alice"));
        all.put(
                "client.Located",
                new ClientMessage.Located(7, 5, List.of(1, 2, 4), ClientMessage.Presence.RUNS, 2, true));
        all.put("client.Named", new ClientMessage.Named("alice", 9, Bytes.utf8("a frame")));
        all.put("client.Unrouted", new ClientMessage.Unrouted(7, true, "why", List.of("a:1")));
        all.put("client.HostRequest", new ClientMessage.HostRequest(7, HostTask.LIST_GROUPS, "alice", 2, 3));
        all.put("client.Discover", new ClientMessage.Discover(true, "", List.of()));
        all.put("client.Discover with address", new ClientMessage.Discover(false, "a:1", List.of()));
        all.put("client.Discover with runs", new ClientMessage.Discover(false, "", List.of(1L)));
        all.put(
                "client.Discovered empty",
                new ClientMessage.Discovered(
                        new DiscoveryResponse.Empty("meta", "a:1", 2, "settings", "east", true, 0)));
        all.put(
                "client.Discovered empty with run",
                new ClientMessage.Discovered(new DiscoveryResponse.Empty("meta", "a:1", 0, "", "", false, -2)));
        all.put("client.Init", new ClientMessage.Init(List.of()));
        all.put("client.Init with runs", new ClientMessage.Init(List.of(1L, -2L)));
        all.put("client.InitState", new ClientMessage.InitState(List.of(1L, -2L), true, "why"));
        all.put(
                "client.Discovered initialized",
                new ClientMessage.Discovered(new DiscoveryResponse.Initialized(
                        "meta",
                        new ClientMessage.Description(0, Bytes.utf8("record"), 1, REGISTER, CONTACTS, 2, LIFE, false),
                        true,
                        List.of(2, 3),
                        List.of(2),
                        5,
                        "why",
                        false,
                        0)));
        all.put(
                "client.Discovered with history",
                new ClientMessage.Discovered(new DiscoveryResponse.Initialized(
                        "meta",
                        new ClientMessage.Description(0, Bytes.utf8("record"), 1, REGISTER, CONTACTS, 2, LIFE, false),
                        true,
                        List.of(),
                        List.of(),
                        0,
                        "",
                        true,
                        4)));
        all.put("FoundingRecord named", sampleBootstrapRecord().withName("meta"));
        MetadataUpdate update = new MetadataUpdate(MetadataUpdate.Kind.COMMIT_CURSOR, "index", LIFE, 40, 3, 9);
        List<StoredCursor> cursors = List.of(new StoredCursor("index", LIFE, 40, 3, 1 << 20, List.of(41L), 0, 0));
        all.put("Commands metadata", List.of(update.toCommand(7)));
        all.put(
                "client.Query feed",
                new ClientMessage.Query(
                        7,
                        new ReadTerms(ReadTerms.Guarantee.LINEARIZABLE),
                        0,
                        new FeedRequest(update, 40, 3, 500).encode(),
                        true));
        all.put(
                "client.QueryResult feed",
                new ClientMessage.QueryResult(
                        7,
                        ClientMessage.Status.OK,
                        new FeedResponse(
                                        FeedResponse.Outcome.TRUNCATED,
                                        "why",
                                        List.of(new FeedResponse.Executed(40, 3, Bytes.utf8("put"), false)),
                                        41,
                                        1,
                                        cursors)
                                .encode()));
        all.put(
                "snapshot.Header with-metadata",
                new SnapshotPart.Header(
                        43,
                        1,
                        2,
                        1,
                        2,
                        LEVELS,
                        null,
                        LIFE,
                        new StoredMetadata(5, cursors, 30, List.of(new StoredMetadata.Skipped(41, 1, 2)), 0).encode()));
        all.put(
                "client.QueryResult exact-feed",
                new ClientMessage.QueryResult(
                        7,
                        ClientMessage.Status.OK,
                        FeedResponse.page(List.of(new FeedResponse.Executed(40, 3, Bytes.utf8("put"), true)), 41, 0)
                                .encode()));
        all.put(
                "snapshot.Header with-exact-slots",
                new SnapshotPart.Header(
                        43,
                        1,
                        2,
                        1,
                        2,
                        LEVELS,
                        null,
                        LIFE,
                        new StoredMetadata(0, List.of(), 0, List.of(), 40).encode()));
        all.put(
                "snapshot.Header",
                new SnapshotPart.Header(43, 1_790_000_000_000L, 1_790_000_000_007L, 1, 2, FeatureLevels.NONE, null));
        all.put(
                "snapshot.Header with-levels",
                new SnapshotPart.Header(43, 1_790_000_000_000L, 1_790_000_000_007L, 1, 2, LEVELS, null));
        all.put(
                "snapshot.Header with-members",
                new SnapshotPart.Header(43, 1_790_000_000_000L, 1_790_000_000_007L, 1, 2, LEVELS, REGISTER));
        all.put("snapshot.Configuration", new SnapshotPart.Configuration(1, sampleBootstrapRecord()));
        all.put("snapshot.Session", new SnapshotPart.Session(0x0102030405060708L, 1_790_000_000_000L, 299, 1));
        all.put("snapshot.Answer", new SnapshotPart.CachedResult(300, Bytes.utf8("answer")));
        for (Command.Kind kind : Command.Kind.values()) {
            Command other = new Command(
                    kind,
                    77,
                    kind == Command.Kind.SKIP ? 6 : 0,
                    5,
                    kind == Command.Kind.RAISE ? LEVELS.encode() : Bytes.EMPTY);
            all.put("Commands " + kind, List.of(kind == Command.Kind.APPLY ? COMMAND : other));
        }
        return all;
    }

    private static void peer(Map<String, Object> all, String name, Object content) {
        Envelope envelope = new Envelope(0x5566778899aabbccL, 1, 2, 3, 77, 4, 1 << 20);
        all.put(name, new Format.Framed(envelope, content));
    }

    private static BootstrapConfig sampleBootstrapRecord() {
        return new BootstrapConfig(
                1,
                1024,
                1 << 20,
                4 << 20,
                "majority",
                2,
                2,
                List.of(
                        new BootstrapConfig.InitialMember(1, "a.example:7001"),
                        new BootstrapConfig.InitialMember(2, "b.example:7001"),
                        new BootstrapConfig.InitialMember(3, "c.example:7001")));
    }

    private static Hello.Member memberHello(
            long life,
            FeatureLevels levels,
            String address,
            int priority,
            Contact.Kind kind,
            long firstChange,
            String zone) {
        Bytes founded = BootstrapConfigCodec.encode(sampleBootstrapRecord());
        return new Hello.Member(
                1,
                0x5566778899aabbccL,
                1,
                2,
                3,
                77,
                4,
                1 << 20,
                founded,
                life,
                levels,
                address,
                priority,
                kind,
                firstChange,
                zone);
    }
}
