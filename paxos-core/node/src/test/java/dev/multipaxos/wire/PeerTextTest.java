package dev.multipaxos.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.proto.HandshakeProto.HelloFrame;
import dev.multipaxos.wire.proto.HandshakeProto.MemberHello;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerTextTest {

    private static final String FORGED = "größe\r\nERROR \u001b[31m\u009b\u2028\u202e";
    private static final String SAFE = "größe??ERROR ?[31m???";

    @Test
    void the_reason_of_a_refusal_is_decoded_as_one_line() throws WireException {
        assertThat(HelloCodec.decode(HelloCodec.encode(new Hello.Refusal(1, FORGED, null))))
                .isEqualTo(new Hello.Refusal(1, SAFE, null));
    }

    @Test
    void the_address_and_zone_of_a_handshake_are_decoded_as_one_line() throws WireException {
        HelloFrame greeting = HelloFrame.newBuilder()
                .setVersion(1)
                .setMember(MemberHello.newBuilder()
                        .setGroup(1)
                        .setFrom(1)
                        .setAddress(FORGED)
                        .setZone(FORGED))
                .build();
        Hello.Member member = (Hello.Member) HelloCodec.decode(Bytes.wrap(greeting.toByteArray()));
        assertThat(List.of(member.address(), member.zone())).containsOnly(SAFE);
    }

    @Test
    void the_reasons_in_messages_of_members_are_decoded_as_one_line() throws WireException {
        Format format = Format.named("Prepare");
        Envelope envelope = ((Format.Framed) format.sample().apply(new Samples(1))).envelope();
        for (ControlMessage controlMessage : List.of(
                new ControlMessage.DiskFull(FORGED),
                new ControlMessage.TransferLeadershipRefused(1, FORGED),
                new ControlMessage.CommandRefused(1, 1, 1, FORGED))) {
            Bytes frame = Format.joined(PeerCodec.head(envelope, controlMessage), PeerCodec.body(controlMessage));
            assertThat(format.decode().decode(frame).toString()).contains(SAFE);
        }
    }
}
