package dev.multipaxos.wire.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.RegisterCodec;
import dev.multipaxos.wire.peer.OutgoingHeader;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.proto.MembersProto;
import java.io.IOException;

/** Encodes and decodes the messages with which a node looks for its cluster. */
final class DiscoveryFields {
    private static final Parser<MembersProto.Discovered> RESPONSE =
            HeaderFields.parser(MembersProto.Discovered.parser());

    private DiscoveryFields() {}

    static OutgoingHeader of(ClientMessage.Discover request) {
        return of(MembersProto.Discover.newBuilder()
                .setWantsId(request.wantsId())
                .setAddress(request.address())
                .addAllApprovedRuns(request.approvedRuns()));
    }

    static OutgoingHeader of(ClientMessage.Init request) {
        return of(MembersProto.Discover.newBuilder()
                .setInit(MembersProto.Init.newBuilder().addAllRuns(request.runs())));
    }

    private static OutgoingHeader of(MembersProto.Discover.Builder request) {
        return new OutgoingHeader(
                ClientProto.ClientHead.DESCRIBE_FIELD_NUMBER,
                MembersProto.Describe.newBuilder().setId(1).setDiscover(request).build());
    }

    static ClientMessage request(MembersProto.Discover proto) {
        return proto.hasInit()
                ? new ClientMessage.Init(proto.getInit().getRunsList())
                : new ClientMessage.Discover(proto.getWantsId(), proto.getAddress(), proto.getApprovedRunsList());
    }

    static OutgoingHeader of(ClientMessage.InitState state) {
        return new OutgoingHeader(
                ClientProto.ClientHead.DISCOVERED_FIELD_NUMBER,
                MembersProto.Discovered.newBuilder()
                        .setInitState(MembersProto.InitState.newBuilder()
                                .addAllRuns(state.runs())
                                .setClusterExists(state.clusterExists())
                                .setReason(state.reason()))
                        .build());
    }

    static OutgoingHeader of(DiscoveryResponse response) {
        MembersProto.Discovered.Builder proto =
                MembersProto.Discovered.newBuilder().setCluster(response.cluster());
        if (response instanceof DiscoveryResponse.Empty empty) {
            proto.setAddress(empty.address())
                    .setNode(empty.certifiedNode())
                    .setSettings(empty.settings())
                    .setZone(empty.zone())
                    .setWitness(empty.isWitness())
                    .setRun(empty.run());
        } else if (response instanceof DiscoveryResponse.Initialized node) {
            ClientMessage.Description view = node.view();
            proto.setNode(view.node())
                    .setBootstrapRecord(
                            ByteString.copyFrom(view.bootstrapRecord().toArray()))
                    .setRegister(ByteString.copyFrom(
                            RegisterCodec.encode(view.register()).toArray()))
                    .setLeader(view.leader())
                    .setInstanceId(view.instanceId())
                    .setVotes(node.votes())
                    .addAllMet(node.met())
                    .addAllConnected(node.connected())
                    .setAssigned(node.assigned())
                    .setProblem(node.problem())
                    .setListsRequester(node.listsRequester())
                    .setRecentJoins(node.recentJoins());
            view.contacts().forEach(contact -> proto.addContacts(RegisterCodec.toProto(contact)));
        }
        return new OutgoingHeader(ClientProto.ClientHead.DISCOVERED_FIELD_NUMBER, proto.build());
    }

    static ClientMessage readResponse(CodedInputStream in) throws IOException {
        MembersProto.Discovered proto = HeaderFields.readMessage(in, RESPONSE);
        MembersProto.InitState state = proto.getInitState();
        return proto.hasInitState()
                ? new ClientMessage.InitState(state.getRunsList(), state.getClusterExists(), state.getReason())
                : new ClientMessage.Discovered(response(proto));
    }

    private static DiscoveryResponse response(MembersProto.Discovered proto) throws IOException {
        if (proto.getBootstrapRecord().isEmpty()) {
            return new DiscoveryResponse.Empty(
                    proto.getCluster(),
                    proto.getAddress(),
                    (int) HeaderFields.notNegative("the certified node id", proto.getNode()),
                    proto.getSettings(),
                    RegisterCodec.zone(proto.getZone()),
                    proto.getWitness(),
                    proto.getRun());
        }
        ClientMessage.Description view = new ClientMessage.Description(
                0,
                Bytes.wrap(proto.getBootstrapRecord().toByteArray()),
                HeaderFields.node("the responding node", proto.getNode()),
                RegisterCodec.decode(Bytes.wrap(proto.getRegister().toByteArray())),
                RegisterCodec.contacts(proto.getContactsList()),
                (int) HeaderFields.notNegative("the leader's id", proto.getLeader()),
                proto.getInstanceId(),
                false);
        return new DiscoveryResponse.Initialized(
                proto.getCluster(),
                view,
                proto.getVotes(),
                proto.getMetList(),
                proto.getConnectedList(),
                (int) HeaderFields.notNegative("the assigned node id", proto.getAssigned()),
                proto.getProblem(),
                proto.getListsRequester(),
                (int) HeaderFields.notNegative("the number of joins", proto.getRecentJoins()));
    }
}
