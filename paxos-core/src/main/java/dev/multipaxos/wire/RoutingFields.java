package dev.multipaxos.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.wire.ClientMessage.Presence;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.proto.ClientProto.ClientHead;
import java.io.IOException;

/** The part of {@link ClientCodec} that only hosts and their clients need. */
final class RoutingFields {
    private static final Parser<ClientProto.Routed> ROUTED = Head.parser(ClientProto.Routed.parser());
    private static final Parser<ClientProto.Locate> LOCATE = Head.parser(ClientProto.Locate.parser());
    private static final Parser<ClientProto.Located> LOCATED = Head.parser(ClientProto.Located.parser());

    private RoutingFields() {}

    static Said routed(int group, int frameBytes) {
        return new Said(
                ClientHead.ROUTED_FIELD_NUMBER,
                ClientProto.Routed.newBuilder()
                        .setGroup(group)
                        .setBodyBytes(frameBytes)
                        .build());
    }

    static Said of(ClientMessage.Locate question) {
        return new Said(
                ClientHead.LOCATE_FIELD_NUMBER,
                ClientProto.Locate.newBuilder()
                        .setId(question.id())
                        .setName(question.name())
                        .build());
    }

    static Said of(ClientMessage.Located answer) {
        ClientProto.Presence presence = switch (answer.presence()) {
            case ABSENT -> ClientProto.Presence.PRESENCE_ABSENT;
            case RUNS -> ClientProto.Presence.PRESENCE_RUNS;
            case STOPPED -> ClientProto.Presence.PRESENCE_STOPPED;
        };
        return new Said(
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
        ClientProto.Routed routed = Head.readMessage(in, ROUTED);
        return new ClientMessage.Routed(Head.group(routed.getGroup()), body.take(routed.getBodyBytes()));
    }

    static ClientMessage readLocate(CodedInputStream in) throws IOException {
        ClientProto.Locate question = Head.readMessage(in, LOCATE);
        return new ClientMessage.Locate(question.getId(), question.getName());
    }

    static ClientMessage readLocated(CodedInputStream in) throws IOException {
        ClientProto.Located answer = Head.readMessage(in, LOCATED);
        if (answer.getHostsCount() > Configuration.MEMBERS_MAX) {
            throw Head.bad("more than " + Configuration.MEMBERS_MAX + " hosts");
        }
        for (int host : answer.getHostsList()) {
            Head.node("a host", host);
        }
        Presence presence = switch (answer.getPresence()) {
            case PRESENCE_ABSENT -> Presence.ABSENT;
            case PRESENCE_RUNS -> Presence.RUNS;
            case PRESENCE_STOPPED -> Presence.STOPPED;
            case UNRECOGNIZED -> throw Head.unknownKind("presence", answer.getPresenceValue());
        };
        return new ClientMessage.Located(
                answer.getId(),
                (int) Head.notNegative("a group's id", answer.getGroup()),
                answer.getHostsList(),
                presence,
                (int) Head.notNegative("the leader's id", answer.getLeader()),
                answer.getMindsSessions());
    }
}
