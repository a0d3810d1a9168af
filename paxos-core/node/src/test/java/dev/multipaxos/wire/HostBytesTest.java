package dev.multipaxos.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import dev.multipaxos.wire.catalog.CatalogCodec;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostEntry;
import dev.multipaxos.wire.catalog.HostHeartbeat;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.stored.RecordCodec;
import dev.multipaxos.wire.stored.StateRecord;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the encodings that hosts send and store. Existing data directories and other hosts depend on these bytes, so
 * they must never change.
 */
class HostBytesTest {

    private interface Decoder {
        Object decode(Bytes bytes) throws IOException;
    }

    private static final HostEntry HOST = new HostEntry(2, 0x77, List.of("t"), 9, true);
    private static final String HOST_HEX = "0802 117700000000000000 1a0174 2009 2801";

    /** {@return the bytes as a slice of a larger array, like the bytes of a received frame} */
    private static Bytes hex(String text) {
        byte[] padded = HexFormat.of().parseHex("ff" + text.replace(" ", "") + "ff");
        return Bytes.wrap(padded, 1, padded.length - 2);
    }

    private static void assertGolden(Object value, Bytes encoded, Decoder decoder, String golden) throws IOException {
        assertThat(encoded.toArray()).inHexadecimal().isEqualTo(hex(golden).toArray());
        assertThat(decoder.decode(hex(golden))).isEqualTo(value);
        assertSurvivesChanges(encoded, decoder);
    }

    /** Checks that every truncation and every single bit flip is either decoded or refused. */
    private static void assertSurvivesChanges(Bytes valid, Decoder decoder) {
        for (int at = 0; at < valid.length(); at++) {
            readOrRefuse(valid.slice(0, at + 1), decoder);
            for (int bit = 0; bit < 8; bit++) {
                byte[] changed = valid.toArray();
                changed[at] ^= (byte) (1 << bit);
                readOrRefuse(Bytes.wrap(changed), decoder);
            }
        }
    }

    private static void readOrRefuse(Bytes bytes, Decoder decoder) {
        try {
            assertThat(decoder.decode(bytes)).isNotNull();
        } catch (IOException refused) {
            assertThat(refused.getMessage()).isNotBlank();
        }
    }

    private static void assertRefused(Decoder decoder, String... all) {
        for (String bytes : all) {
            assertThatThrownBy(() -> decoder.decode(hex(bytes)), "%s", bytes).isInstanceOf(WireException.class);
        }
    }

    private static void assertCommand(CatalogCommand command, String golden) throws IOException {
        assertGolden(command, CatalogCodec.encode(command), CatalogCodec::decodeCommand, golden);
    }

    private static CatalogCodec.State catalog(Bytes bytes) throws IOException {
        return CatalogCodec.read(new ByteArrayInputStream(bytes.toArray()));
    }

    @Test
    void a_host_heartbeat_matches_its_golden_bytes() throws IOException {
        HostHeartbeat hostHeartbeat = new HostHeartbeat(
                new HostHeartbeat.Sender(0x77, 2, 3, 4, List.of(1, 3), 10, true),
                new HostHeartbeat.Heard(5, 6, 7, true),
                new HostHeartbeat.Claims(
                        12,
                        14,
                        List.of(
                                new HostHeartbeat.Claim(8, new Ballot(9, 10_002), 11),
                                new HostHeartbeat.Claim(9, Ballot.ZERO, 0))));
        Bytes frame = HeaderFields.concatenated(List.of(HostHeartbeat.HEAD, hostHeartbeat.body()));

        assertThat(HostHeartbeat.isIn(frame)).isTrue();
        assertGolden(
                hostHeartbeat,
                frame,
                HostHeartbeat::decode,
                "00 097700000000000000 1002 1803 2004 2805 3006 3807 4001 4a020103 500a 5801"
                        + " 600c 680e 7209 0809924e0b 09000000");
    }

    /** A claim announces that the sending host leads a group. */
    @Test
    void a_host_heartbeat_with_an_incomplete_or_out_of_range_claim_is_refused() {
        String minusOne = "ffffffffffffffffff01";
        String beyondInt = "8180808010";
        assertRefused(
                HostHeartbeat::decode,
                "00 7203 010101",
                "00 7204 00010101",
                "00 7204 01010001",
                "00 720d 01" + minusOne + "0101",
                "00 720d 010101" + minusOne,
                "00 7208" + beyondInt + "010101",
                "00 7208 0101" + beyondInt + "01",
                "00 72ffffffff07");
    }

    @Test
    void catalog_commands_and_responses_match_their_golden_bytes() throws IOException {
        assertCommand(new CatalogCommand.Announce(HOST), "0a12" + HOST_HEX);
        assertCommand(
                new CatalogCommand.Create("t", "ä", 3, List.of(1, 2), false), "120d 0a0174 1202c3a4 1803 22020102");
        assertCommand(new CatalogCommand.Remove("a", true), "1a05 0a0161 1001");
        assertCommand(new CatalogCommand.Ended(5, 2), "2204 0805 1002");
        assertCommand(new CatalogCommand.Move("a", 3, 4), "2a07 0a0161 1003 1804");
        assertCommand(new CatalogCommand.Moved(5, 6), "3204 0805 1006");
        assertCommand(new CatalogCommand.Prefer("a", 2), "3a05 0a0161 1802");
        assertCommand(new CatalogCommand.Retire(3, List.of(1)), "4205 0803 120101");
        assertCommand(new CatalogCommand.Spread(List.of(1)), "4a03 120101");
        assertCommand(new CatalogCommand.Spread(List.of()), "4a00");
        CatalogCommand.CatalogResult answer = new CatalogCommand.CatalogResult(5, "no", true);
        assertGolden(answer, CatalogCodec.encode(answer), CatalogCodec::decodeResult, "0805 12026e6f 1801");
    }

    @Test
    void a_command_with_an_unknown_kind_negative_replicas_or_an_invalid_utf8_name_is_refused() {
        assertRefused(CatalogCodec::decodeCommand, "", "f20700", "120b 18ffffffffffffffffff01", "1a03 0a01ff");
    }

    @Test
    void the_catalog_matches_its_golden_bytes_and_every_truncation_is_refused() throws IOException {
        List<Placement> placements = List.of(new Placement(1, 5, true), new Placement(10_002, 6, false));
        CatalogCodec.State state = new CatalogCodec.State(
                6, List.of(HOST), List.of(new GroupEntry(5, "t", "a", List.of(1), placements, 2, true)), false);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CatalogCodec.write(state, out);
        Bytes bytes = Bytes.wrap(out.toByteArray());

        assertGolden(
                state,
                bytes,
                HostBytesTest::catalog,
                "06 0806 1001 1801 12" + HOST_HEX
                        + "1e 0805 120174 1a0161 220101 2a06080110051801 2a0508924e1006 3002 3801");
        for (int length = 0; length < bytes.length(); length++) {
            Bytes part = bytes.slice(0, length);
            assertThatThrownBy(() -> catalog(part), "%d bytes", length).isInstanceOf(IOException.class);
        }
        assertRefused(HostBytesTest::catalog, "06 18ffffffff07");
    }

    @Test
    void a_small_snapshot_matches_its_golden_bytes_and_requires_a_slot() throws IOException {
        StateRecord state = new StateRecord(300, hex("616263"));

        assertThat(List.of(RecordCodec.STATE, RecordCodec.REFUSAL)).containsExactly(20, 21);
        assertGolden(state, state.encode(), StateRecord::decode, "08ac02 1203616263");
        assertRefused(StateRecord::decode, "", "120161", "08ffffffffffffffffff01", "0801 12ffffffff07");
    }

    @Test
    void the_head_of_a_peer_frame_contains_the_address_and_is_not_mistaken_for_a_host_heartbeat() throws IOException {
        Envelope envelope = new Envelope(-1, BootstrapConfig.CATALOG, 10_002, 3, 0x77, 5, 6);
        for (Bytes head : List.of(
                PeerCodec.head(envelope, new Message.Rejected(new Ballot(1, 2))),
                PeerCodec.head(envelope, new ControlMessage.PinRequest()))) {
            assertThat(HostHeartbeat.isIn(head)).isFalse();
            assertThat(PeerCodec.address(head)).isEqualTo(new Envelope(0, BootstrapConfig.CATALOG, 10_002, 3, 0, 0, 0));
            assertSurvivesChanges(head, PeerCodec::address);
        }
        assertThat(HostHeartbeat.isIn(Bytes.EMPTY)).isFalse();
        assertRefused(PeerCodec::address, "", "ffffffff07", "ffffffff0f", "0100");
    }
}
