package dev.multipaxos.wire.client;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.client.ClientMessage.Presence;
import dev.multipaxos.wire.peer.OutgoingHeader;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.proto.ClientProto.ClientHead;
import java.io.IOException;

/** The part of {@link ClientCodec} that is needed only by hosts and their clients. */
final class RoutingFields {
    private static final Parser<ClientProto.Routed> ROUTED = HeaderFields.parser(ClientProto.Routed.parser());
    private static final Parser<ClientProto.Locate> LOCATE = HeaderFields.parser(ClientProto.Locate.parser());
    private static final Parser<ClientProto.Located> LOCATED = HeaderFields.parser(ClientProto.Located.parser());
    private static final Parser<ClientProto.Named> NAMED = HeaderFields.parser(ClientProto.Named.parser());
    private static final Parser<ClientProto.Unrouted> UNROUTED = HeaderFields.parser(ClientProto.Unrouted.parser());

    private RoutingFields() {}

    static OutgoingHeader routed(int group, int frameBytes) {
        return new OutgoingHeader(
                ClientHead.ROUTED_FIELD_NUMBER,
                ClientProto.Routed.newBuilder()
                        .setGroup(group)
                        .setBodyBytes(frameBytes)
                        .build());
    }

    static OutgoingHeader of(ClientMessage.Locate request) {
        return new OutgoingHeader(
                ClientHead.LOCATE_FIELD_NUMBER,
                ClientProto.Locate.newBuilder()
                        .setId(request.id())
                        .setName(request.name())
                        .build());
    }

    static OutgoingHeader of(ClientMessage.Located response) {
        ClientProto.Presence presence = switch (response.presence()) {
            case ABSENT -> ClientProto.Presence.PRESENCE_ABSENT;
            case RUNS -> ClientProto.Presence.PRESENCE_RUNS;
            case STOPPED -> ClientProto.Presence.PRESENCE_STOPPED;
        };
        return new OutgoingHeader(
                ClientHead.LOCATED_FIELD_NUMBER,
                ClientProto.Located.newBuilder()
                        .setId(response.id())
                        .setGroup(response.group())
                        .addAllHosts(response.hosts())
                        .setPresence(presence)
                        .setLeader(response.leader())
                        .setObservesSessionEnd(response.observesSessionEnd())
                        .setDenial(response.denial())
                        .build());
    }

    static ClientMessage readRouted(CodedInputStream in, Body body) throws IOException {
        ClientProto.Routed routed = HeaderFields.readMessage(in, ROUTED);
        return new ClientMessage.Routed(HeaderFields.group(routed.getGroup()), body.take(routed.getBodyBytes()));
    }

    static ClientMessage readLocate(CodedInputStream in) throws IOException {
        ClientProto.Locate request = HeaderFields.readMessage(in, LOCATE);
        return new ClientMessage.Locate(request.getId(), request.getName());
    }

    static ClientMessage readLocated(CodedInputStream in) throws IOException {
        ClientProto.Located response = HeaderFields.readMessage(in, LOCATED);
        if (response.getHostsCount() > Configuration.MEMBERS_MAX) {
            throw HeaderFields.bad("more than " + Configuration.MEMBERS_MAX + " hosts");
        }
        for (int host : response.getHostsList()) {
            HeaderFields.node("a host", host);
        }
        Presence presence = switch (response.getPresence()) {
            case PRESENCE_ABSENT -> Presence.ABSENT;
            case PRESENCE_RUNS -> Presence.RUNS;
            case PRESENCE_STOPPED -> Presence.STOPPED;
            case UNRECOGNIZED -> throw HeaderFields.unknownKind("presence", response.getPresenceValue());
        };
        return new ClientMessage.Located(
                response.getId(),
                (int) HeaderFields.notNegative("a group's id", response.getGroup()),
                response.getHostsList(),
                presence,
                (int) HeaderFields.notNegative("the leader's id", response.getLeader()),
                response.getObservesSessionEnd(),
                PeerText.oneLine(response.getDenial()));
    }

    static OutgoingHeader of(ClientMessage.Named named) {
        return new OutgoingHeader(
                ClientHead.NAMED_FIELD_NUMBER,
                ClientProto.Named.newBuilder()
                        .setGroup(named.group())
                        .setCluster(named.cluster())
                        .setBodyBytes(named.frame().length())
                        .build());
    }

    static ClientMessage readNamed(CodedInputStream in, Body body) throws IOException {
        ClientProto.Named named = HeaderFields.readMessage(in, NAMED);
        return new ClientMessage.Named(named.getGroup(), named.getCluster(), body.take(named.getBodyBytes()));
    }

    static OutgoingHeader of(ClientMessage.Unrouted unrouted) {
        return new OutgoingHeader(
                ClientHead.UNROUTED_FIELD_NUMBER,
                ClientProto.Unrouted.newBuilder()
                        .setId(unrouted.id())
                        .setUnknown(unrouted.unknown())
                        .setReason(unrouted.reason())
                        .addAllAddresses(unrouted.addresses())
                        .build());
    }

    static ClientMessage readUnrouted(CodedInputStream in) throws IOException {
        ClientProto.Unrouted unrouted = HeaderFields.readMessage(in, UNROUTED);
        if (unrouted.getAddressesCount() > Configuration.MEMBERS_MAX) {
            throw HeaderFields.bad("more than " + Configuration.MEMBERS_MAX + " hosts");
        }
        return new ClientMessage.Unrouted(
                unrouted.getId(), unrouted.getUnknown(), unrouted.getReason(), unrouted.getAddressesList());
    }
}
