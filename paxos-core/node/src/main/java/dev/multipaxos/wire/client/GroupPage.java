package dev.multipaxos.wire.client;

import com.google.protobuf.CodedInputStream;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.ClientProto;
import java.io.IOException;
import java.util.List;

/**
 * One page of the list of groups that a host returns to an operator.
 *
 * @param groups the groups, ascending by id
 * @param next the id after which the next page starts; 0 if this is the last page
 * @param filtered whether the authorizer has hidden a group that belongs on this page
 */
public record GroupPage(List<Row> groups, int next, boolean filtered) {

    /**
     * One group in the list.
     *
     * @param replica the status of the responding host's replica in text form; empty if the host has no replica
     */
    public record Row(
            int id,
            String name,
            String type,
            List<Integer> hosts,
            boolean moving,
            int preferred,
            boolean placed,
            String replica) {

        /** {@return an upper bound on the encoded size} */
        public int bytesMax() {
            return 64 + 5 * hosts.size() + 3 * (name.length() + type.length() + replica.length());
        }
    }

    public Bytes encode() {
        ClientProto.GroupPage.Builder page =
                ClientProto.GroupPage.newBuilder().setNext(next).setFiltered(filtered);
        for (Row row : groups) {
            page.addGroups(ClientProto.ListedGroup.newBuilder()
                    .setId(row.id())
                    .setName(row.name())
                    .setType(row.type())
                    .addAllHosts(row.hosts())
                    .setMoving(row.moving())
                    .setPreferred(row.preferred())
                    .setPlaced(row.placed())
                    .setReplica(row.replica()));
        }
        return Bytes.wrap(page.build().toByteArray());
    }

    public static GroupPage decode(Bytes body) throws WireException {
        try {
            ClientProto.GroupPage page = ClientProto.GroupPage.parseFrom(
                    CodedInputStream.newInstance(body.array(), body.offset(), body.length()));
            return new GroupPage(
                    page.getGroupsList().stream()
                            .map(row -> new Row(
                                    row.getId(),
                                    row.getName(),
                                    row.getType(),
                                    List.copyOf(row.getHostsList()),
                                    row.getMoving(),
                                    row.getPreferred(),
                                    row.getPlaced(),
                                    row.getReplica()))
                            .toList(),
                    page.getNext(),
                    page.getFiltered());
        } catch (IOException e) {
            throw HeaderFields.invalid("list of groups", e);
        }
    }
}
