package dev.multipaxos.wire.client;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.client.ClientMessage.Presence;
import dev.multipaxos.wire.peer.DecodedHeader;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.proto.ClientProto.ClientHead;
import java.io.IOException;

/** The part of {@link ClientCodec} that is needed only by hosts and their clients. */
final class RoutingFields {
    private static final Parser<ClientProto.Routed> ROUTED = HeaderFields.parser(ClientProto.Routed.parser());
    private static final Parser<ClientProto.Locate> LOCATE = HeaderFields.parser(ClientProto.Locate.parser());
    private static final Parser<ClientProto.Located> LOCATED = HeaderFields.parser(ClientProto.Located.parser());

    private RoutingFields() {}

    static DecodedHeader routed(int group, int frameBytes) {
        return new DecodedHeader(
                ClientHead.ROUTED_FIELD_NUMBER,
                ClientProto.Routed.newBuilder()
                        .setGroup(group)
                        .setBodyBytes(frameBytes)
                        .build());
    }

    static DecodedHeader of(ClientMessage.Locate question) {
        return new DecodedHeader(
                ClientHead.LOCATE_FIELD_NUMBER,
                ClientProto.Locate.newBuilder()
                        .setId(question.id())
                        .setName(question.name())
                        .build());
    }

    static DecodedHeader of(ClientMessage.Located answer) {
        ClientProto.Presence presence = switch (answer.presence()) {
            case ABSENT -> ClientProto.Presence.PRESENCE_ABSENT;
            case RUNS -> ClientProto.Presence.PRESENCE_RUNS;
            case STOPPED -> ClientProto.Presence.PRESENCE_STOPPED;
        };
        return new DecodedHeader(
                ClientHead.LOCATED_FIELD_NUMBER,
                ClientProto.Located.newBuilder()
                        .setId(answer.id())
                        .setGroup(answer.group())
                        .addAllHosts(answer.hosts())
                        .setPresence(presence)
                        .setLeader(answer.leader())
                        .setMindsSessions(answer.mindsSessions())
                        .build());
    }

    static ClientMessage readRouted(CodedInputStream in, Body body) throws IOException {
        ClientProto.Routed routed = HeaderFields.readMessage(in, ROUTED);
        return new ClientMessage.Routed(HeaderFields.group(routed.getGroup()), body.take(routed.getBodyBytes()));
    }

    static ClientMessage readLocate(CodedInputStream in) throws IOException {
        ClientProto.Locate question = HeaderFields.readMessage(in, LOCATE);
        return new ClientMessage.Locate(question.getId(), question.getName());
    }

    static ClientMessage readLocated(CodedInputStream in) throws IOException {
        ClientProto.Located answer = HeaderFields.readMessage(in, LOCATED);
        if (answer.getHostsCount() > Configuration.MEMBERS_MAX) {
            throw HeaderFields.bad("more than " + Configuration.MEMBERS_MAX + " hosts");
        }
        for (int host : answer.getHostsList()) {
            HeaderFields.node("a host", host);
        }
        Presence presence = switch (answer.getPresence()) {
            case PRESENCE_ABSENT -> Presence.ABSENT;
            case PRESENCE_RUNS -> Presence.RUNS;
            case PRESENCE_STOPPED -> Presence.STOPPED;
            case UNRECOGNIZED -> throw HeaderFields.unknownKind("presence", answer.getPresenceValue());
        };
        return new ClientMessage.Located(
                answer.getId(),
                (int) HeaderFields.notNegative("a group's id", answer.getGroup()),
                answer.getHostsList(),
                presence,
                (int) HeaderFields.notNegative("the leader's id", answer.getLeader()),
                answer.getMindsSessions());
    }
}
