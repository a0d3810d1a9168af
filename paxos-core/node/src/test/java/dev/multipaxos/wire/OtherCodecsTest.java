package dev.multipaxos.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import dev.multipaxos.wire.client.UnknownMessageException;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.proto.ClientProto.ClientHead;
import dev.multipaxos.wire.proto.HandshakeProto.ClientHello;
import dev.multipaxos.wire.proto.HandshakeProto.HelloFrame;
import dev.multipaxos.wire.proto.HandshakeProto.MemberHello;
import dev.multipaxos.wire.proto.JournalProto.PinnedHead;
import dev.multipaxos.wire.stored.BootstrapConfirmedRecord;
import dev.multipaxos.wire.stored.LeaseLimit;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.RecordCodec;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Tests the codecs of journal records, handshakes and client messages. */
class OtherCodecsTest {
    private static final Bytes COMMANDS = Bytes.utf8("commands");
    private static final Value BATCH = new Value.Batch(1, COMMANDS);

    @Test
    void a_record_reports_its_kind_and_its_slot_range() {
        check(new Record.Promised(new Ballot(1, 1)), 1, 0);
        check(new Record.Accepted(7, new Ballot(1, 1), BATCH), 2, 7);
        check(new Record.Chosen(7, BATCH), 3, 7);
        check(new Record.ChosenUpTo(7), 4, 0);
        assertThat(RecordCodec.PINNED).isEqualTo(16);
        assertThat(RecordCodec.CONFIRMED).isEqualTo(17);
    }

    private static void check(Record record, int kind, long slot) {
        assertThat(RecordCodec.kind(record)).isEqualTo(kind);
        assertThat(RecordCodec.slotFrom(record)).isEqualTo(slot);
        assertThat(RecordCodec.slotTo(record)).isEqualTo(slot);
    }

    @Test
    void a_record_that_is_not_a_protocol_record_is_refused_with_its_kind() {
        Bytes bytes = RecordCodec.encode(new PeerStorageRecord(1, 2, 3, 4, 0, 0, null));

        refused(() -> RecordCodec.decode(16, bytes), "record kind 16 belongs to the runtime, not to the protocol");
        refused(() -> RecordCodec.decode(9, bytes.slice(0, 0)), "no record of kind 9");
        refused(
                () -> RecordCodec.decode(9, RecordCodec.head(new Record.ChosenUpTo(1))),
                "record kind 9 is unknown; a newer version may have written it");
    }

    @Test
    void an_invalid_record_is_refused() {
        Bytes chosenUpTo = RecordCodec.head(new Record.ChosenUpTo(7));

        refused(() -> RecordCodec.decode(1, chosenUpTo), "the ballot is missing");
        refused(() -> RecordCodec.decode(2, chosenUpTo), "the ballot is missing");
        refused(() -> RecordCodec.decode(3, chosenUpTo), "slot 7 comes without a value");
        refused(
                () -> RecordCodec.decode(4, Format.joined(chosenUpTo, COMMANDS)),
                "the body has 8 bytes that no header declares");
        refused(
                () -> RecordCodec.decodeRuntimes(16, RecordCodec.encode(new PeerStorageRecord(0, 5, 1, 1, 0, 0, null))),
                "the pinned is node 0");
        refused(() -> RecordCodec.decodeRuntimes(16, pinned(1, 0)), "node 1 is recorded without a storage id");
        refused(() -> RecordCodec.decodeRuntimes(18, RecordCodec.encode(new LeaseLimit(-1))), "the length of leases");
        refused(
                () -> RecordCodec.decodeRuntimes(17, RecordCodec.encode(new BootstrapConfirmedRecord(0))),
                "the bootstrap confirmation has no storage id");
        refused(() -> RecordCodec.decodeRuntimes(4, chosenUpTo), "record kind 4 does not belong to the runtime");
    }

    private static Bytes pinned(int node, long storageId) {
        return Format.lengthPrefixed(Bytes.wrap(PinnedHead.newBuilder()
                .setNode(node)
                .setStorageId(storageId)
                .build()
                .toByteArray()));
    }

    @Test
    void a_handshake_of_a_newer_version_is_decoded_so_that_it_can_be_refused_with_a_reason() throws WireException {
        assertThat(HelloCodec.decode(HelloCodec.encode(new Hello.Client(9, 5, 1))))
                .isEqualTo(new Hello.Client(9, 5, 1));
        refused(
                () -> HelloCodec.decode(wrap(HelloFrame.newBuilder().setVersion(9))),
                "a handshake of version 9 is of an unknown kind; this side uses version 1");
    }

    @Test
    void an_invalid_handshake_is_refused() {
        refused(() -> HelloCodec.decode(Bytes.utf8("GET / HTTP/1.1\r\n\r\n")), "handshake");
        refused(() -> HelloCodec.decode(Bytes.EMPTY), "a handshake without a version");
        refused(
                () -> HelloCodec.decode(
                        wrap(HelloFrame.newBuilder().setVersion(1).setClient(ClientHello.newBuilder()))),
                "group 0, but ids begin at 1");
    }

    private static Bytes wrap(HelloFrame.Builder greeting) {
        return Bytes.wrap(greeting.build().toByteArray());
    }

    @Test
    void an_invalid_bootstrap_configuration_is_not_encoded() {
        BootstrapConfig.InitialMember one = new BootstrapConfig.InitialMember(1, "a:1");
        BootstrapConfig.InitialMember two = new BootstrapConfig.InitialMember(2, "b:1");

        assertNotEncoded(majorityRecord(1024, 1), "a bootstrap configuration with 0 members; there must be 1 to 64");
        assertNotEncoded(
                majorityRecord(1024, 1, two, one),
                "initial member 1 after 2; ids must be positive, unique and ascending");
        assertNotEncoded(majorityRecord(1024, 1, one, one), "initial member 1 after 1");
        assertNotEncoded(
                majorityRecord(1024, 1, new BootstrapConfig.InitialMember(1, "")), "initial member 1 has no address");
        assertNotEncoded(majorityRecord(0, 1, one), "alpha is 0 but must be positive");
        assertNotEncoded(majorityRecord(1024, 3, one, two), "a quorum of 3 for phase 1 among 2 members");
        BootstrapConfig.InitialMember east = new BootstrapConfig.InitialMember(1, "a:1", "east");
        assertNotEncoded(
                majorityRecord(1024, 1, east, two), "initial member 1 has a zone, but the quorum system is `majority`");
        assertNotEncoded(zones(1, east, two), "initial member 2 has no zone, but the quorum system is `zones`");
        assertNotEncoded(
                zones(2, east, new BootstrapConfig.InitialMember(2, "b:1", "east")),
                "a quorum of 2 for phase 1 among 1 zones");
    }

    private static void assertNotEncoded(BootstrapConfig record, String why) {
        assertThatThrownBy(() -> BootstrapConfigCodec.encode(record))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(why);
    }

    @Test
    void the_cluster_id_is_derived_from_the_bootstrap_configuration() {
        BootstrapConfig.InitialMember one = new BootstrapConfig.InitialMember(1, "a:1");
        Bytes encoded = BootstrapConfigCodec.encode(majorityRecord(1024, 1, one));

        assertThat(BootstrapConfigCodec.clusterId(encoded))
                .isNotZero()
                .isEqualTo(BootstrapConfigCodec.clusterId(RoundTripTest.inTheMiddleOfAnArray(encoded)))
                .isNotEqualTo(
                        BootstrapConfigCodec.clusterId(BootstrapConfigCodec.encode(majorityRecord(1023, 1, one))));
    }

    private static BootstrapConfig majorityRecord(int alpha, int phase1, BootstrapConfig.InitialMember... founders) {
        return new BootstrapConfig(1, alpha, 1 << 20, 4 << 20, "majority", phase1, 1, List.of(founders));
    }

    private static BootstrapConfig zones(int phase1, BootstrapConfig.InitialMember... founders) {
        return new BootstrapConfig(1, 1024, 1 << 20, 4 << 20, BootstrapConfig.ZONES, phase1, 1, List.of(founders));
    }

    @Test
    void a_handshake_with_an_overlong_zone_name_is_refused() {
        HelloFrame.Builder greeting = HelloFrame.newBuilder()
                .setVersion(1)
                .setMember(MemberHello.newBuilder().setGroup(1).setFrom(1).setZone("east".repeat(16)));
        refused(() -> HelloCodec.decode(wrap(greeting)), "a zone name of 64 characters; the maximum is 63");
    }

    @Test
    void a_single_payload_is_not_copied() {
        ClientMessage.Result result = new ClientMessage.Result(1, 2, ClientMessage.Status.OK, COMMANDS);

        assertThat(ClientCodec.body(new ClientMessage.Results(List.of(result)))).isSameAs(COMMANDS);
        assertThat(ClientCodec.body(new ClientMessage.Submit(1, COMMANDS))).isSameAs(COMMANDS);
        assertThat(ClientCodec.body(new ClientMessage.Query(1, Guarantee.LINEARIZABLE, COMMANDS)))
                .isSameAs(COMMANDS);
    }

    @Test
    void an_unknown_status_or_a_missing_message_in_a_client_frame_is_refused() {
        ClientHead.Builder unknown = ClientHead.newBuilder()
                .setQueryResult(ClientProto.QueryResult.newBuilder().setStatusValue(40));

        refused(() -> ClientCodec.decode(frame(unknown)), "status 40 is of an unknown kind; the sender may be newer");
        refused(() -> ClientCodec.decode(frame(ClientHead.newBuilder())), "a frame without a message");
    }

    @Test
    void only_a_well_formed_message_of_an_unknown_kind_can_be_responded_to() {
        Bytes unknown = Bytes.wrap(new byte[] {(byte) 0xc2, 2, 4, 8, 7, 16, 1}); // Field 40, with the id 7.
        Bytes truncated = Bytes.wrap(new byte[] {(byte) 0xc2, 2, 3, 8, 7, 16});

        assertThatThrownBy(() -> ClientCodec.decode(Format.joined(Format.lengthPrefixed(unknown), COMMANDS)))
                .hasMessage("message 40 is of an unknown kind; the sender may be newer")
                .isInstanceOfSatisfying(
                        UnknownMessageException.class,
                        e -> assertThat(e.response().id()).isEqualTo(7));
        for (Bytes malformed : List.of(truncated, Format.joined(unknown, unknown))) {
            assertThatThrownBy(() -> ClientCodec.decode(Format.lengthPrefixed(malformed)))
                    .isExactlyInstanceOf(WireException.class);
        }
        refused(
                () -> ClientCodec.decode(frame(ClientHead.newBuilder()
                        .setAdminRequest(ClientProto.AdminRequest.newBuilder().setId(7)))),
                "task 0 is of an unknown kind");
    }

    private static Bytes frame(ClientHead.Builder head) {
        return Format.lengthPrefixed(Bytes.wrap(head.build().toByteArray()));
    }

    private static void refused(ThrowingCallable decode, String why) {
        assertThatThrownBy(decode).isInstanceOf(WireException.class).hasMessageContaining(why);
    }
}
