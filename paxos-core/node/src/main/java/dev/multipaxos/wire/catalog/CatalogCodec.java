package dev.multipaxos.wire.catalog;

import com.google.protobuf.CodedInputStream;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.CatalogCommand.Announce;
import dev.multipaxos.wire.catalog.CatalogCommand.Cancel;
import dev.multipaxos.wire.catalog.CatalogCommand.CatalogResult;
import dev.multipaxos.wire.catalog.CatalogCommand.Create;
import dev.multipaxos.wire.catalog.CatalogCommand.CreatePlaced;
import dev.multipaxos.wire.catalog.CatalogCommand.Dropped;
import dev.multipaxos.wire.catalog.CatalogCommand.Ended;
import dev.multipaxos.wire.catalog.CatalogCommand.Failed;
import dev.multipaxos.wire.catalog.CatalogCommand.Move;
import dev.multipaxos.wire.catalog.CatalogCommand.Moved;
import dev.multipaxos.wire.catalog.CatalogCommand.Place;
import dev.multipaxos.wire.catalog.CatalogCommand.Prefer;
import dev.multipaxos.wire.catalog.CatalogCommand.Remove;
import dev.multipaxos.wire.catalog.CatalogCommand.Repair;
import dev.multipaxos.wire.catalog.CatalogCommand.Replace;
import dev.multipaxos.wire.catalog.CatalogCommand.Resize;
import dev.multipaxos.wire.catalog.CatalogCommand.Retire;
import dev.multipaxos.wire.catalog.CatalogCommand.Spread;
import dev.multipaxos.wire.catalog.CatalogCommand.Upgrade;
import dev.multipaxos.wire.catalog.GroupEntry.Change;
import dev.multipaxos.wire.proto.HostProto;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;

/** Encodes and decodes the commands, results and state of the catalog. Stateless and thread-safe. */
public final class CatalogCodec {

    /**
     * The complete state of a catalog.
     *
     * @param lastNumber the highest number assigned to a group or to a placement
     * @param hosts the hosts, ascending
     * @param groups the groups, ascending
     * @param upgraded whether the catalog has format 2. Format 1 stores no zones, roles or numbers of replicas
     */
    public record State(int lastNumber, List<HostEntry> hosts, List<GroupEntry> groups, boolean upgraded) {}

    /** A state that format 2 can hold is written in that format, which hosts of the earlier levels read. */
    private static final int SECOND_FORMAT = 2;

    private static final int THIRD_FORMAT = 3;

    private CatalogCodec() {}

    public static Bytes encode(CatalogCommand command) {
        HostProto.CatalogCommand.Builder proto = HostProto.CatalogCommand.newBuilder();
        switch (command) {
            case Announce announce -> proto.setAnnounce(toProto(announce.host()));
            case Create create -> {
                proto.getCreateBuilder()
                        .setType(create.type())
                        .setName(create.name())
                        .setReplicas(create.replicas())
                        .addAllHeard(create.heard())
                        .setIsDefault(create.isDefault());
                if (!create.seed().equals(GroupEntry.Seed.NONE)) {
                    proto.getCreateBuilder().setSeed(toProto(create.seed()));
                }
            }
            case Remove remove ->
                proto.getRemoveBuilder().setName(remove.name()).setForce(remove.force());
            case Ended ended -> proto.getEndedBuilder().setGroup(ended.group()).setNumber(ended.host());
            case Move move ->
                proto.getMoveBuilder().setName(move.name()).setFrom(move.from()).setTo(move.to());
            case Moved moved -> proto.getMovedBuilder().setGroup(moved.group()).setNumber(moved.number());
            case Prefer prefer ->
                proto.getPreferBuilder().setName(prefer.name()).setTo(prefer.host());
            case Retire retire ->
                proto.getRetireBuilder().setHost(retire.host()).addAllHeard(retire.heard());
            case Upgrade upgrade -> proto.getUpgradeBuilder().addAllInitialHosts(upgrade.initialHosts());
            case Resize resize ->
                proto.getResizeBuilder()
                        .setName(resize.name())
                        .setReplicas(resize.replicas())
                        .addAllHeard(resize.heard());
            case Cancel cancel -> proto.getCancelBuilder().setName(cancel.name());
            case Dropped dropped ->
                proto.getDroppedBuilder().setGroup(dropped.group()).setNumber(dropped.member());
            case Repair repair -> proto.getRepairBuilder().addAllHeard(repair.heard());
            case Spread spread -> proto.getSpreadBuilder().addAllHeard(spread.heard());
            case CreatePlaced create ->
                proto.getCreatePlacedBuilder()
                        .setType(create.type())
                        .setName(create.name())
                        .addAllHosts(create.hosts())
                        .setSeed(toProto(create.seed()));
            case Place place -> proto.getPlaceBuilder().setName(place.name()).addAllHosts(place.hosts());
            case Failed failed ->
                proto.getFailedBuilder().setGroup(failed.group()).setFailure(toProto(failed.failure()));
            case Replace replace ->
                proto.getReplaceBuilder().setFrom(replace.host()).setTo(replace.successor());
        }
        return Bytes.wrap(proto.build().toByteArray());
    }

    public static Bytes encode(CatalogResult result) {
        return Bytes.wrap(HostProto.CatalogResult.newBuilder()
                .setNumber(result.number())
                .setRefusal(result.refusal())
                .setPassing(result.passing())
                .build()
                .toByteArray());
    }

    /** Decodes a command from untrusted bytes. */
    public static CatalogCommand decodeCommand(Bytes bytes) throws WireException {
        HostProto.CatalogCommand proto;
        try {
            proto = HeaderFields.parser(HostProto.CatalogCommand.parser())
                    .parseFrom(bytes.array(), bytes.offset(), bytes.length());
        } catch (IOException e) {
            throw HeaderFields.invalid("command of the catalog", e);
        }
        return switch (proto.getKindCase()) {
            case ANNOUNCE -> new Announce(fromProto(proto.getAnnounce()));
            case CREATE -> fromProto(proto.getCreate());
            case REMOVE ->
                new Remove(proto.getRemove().getName(), proto.getRemove().getForce());
            case ENDED ->
                new Ended(proto.getEnded().getGroup(), proto.getEnded().getNumber());
            case MOVE ->
                new Move(
                        proto.getMove().getName(),
                        proto.getMove().getFrom(),
                        proto.getMove().getTo());
            case MOVED ->
                new Moved(proto.getMoved().getGroup(), proto.getMoved().getNumber());
            case PREFER ->
                new Prefer(proto.getPrefer().getName(), proto.getPrefer().getTo());
            case RETIRE ->
                new Retire(proto.getRetire().getHost(), proto.getRetire().getHeardList());
            case SPREAD -> new Spread(proto.getSpread().getHeardList());
            case UPGRADE -> new Upgrade(proto.getUpgrade().getInitialHostsList());
            case RESIZE ->
                new Resize(
                        proto.getResize().getName(),
                        replicas(proto.getResize()),
                        proto.getResize().getHeardList());
            case CANCEL -> new Cancel(proto.getCancel().getName());
            case DROPPED ->
                new Dropped(proto.getDropped().getGroup(), proto.getDropped().getNumber());
            case REPAIR -> new Repair(proto.getRepair().getHeardList());
            case CREATE_PLACED ->
                new CreatePlaced(
                        proto.getCreatePlaced().getType().intern(),
                        proto.getCreatePlaced().getName(),
                        hosts(proto.getCreatePlaced()),
                        fromProto(proto.getCreatePlaced().getSeed()));
            case PLACE -> new Place(proto.getPlace().getName(), hosts(proto.getPlace()));
            case FAILED ->
                new Failed(
                        proto.getFailed().getGroup(),
                        fromProto(proto.getFailed().getFailure()));
            case REPLACE ->
                new Replace(proto.getReplace().getFrom(), proto.getReplace().getTo());
            case KIND_NOT_SET -> throw HeaderFields.bad("a command of the catalog that this version does not know");
        };
    }

    /** Decodes a result from untrusted bytes. */
    public static CatalogResult decodeResult(Bytes bytes) throws WireException {
        try {
            HostProto.CatalogResult proto = HeaderFields.parser(HostProto.CatalogResult.parser())
                    .parseFrom(bytes.array(), bytes.offset(), bytes.length());
            return new CatalogResult(proto.getNumber(), proto.getRefusal(), proto.getPassing());
        } catch (IOException e) {
            throw HeaderFields.invalid("answer of the catalog", e);
        }
    }

    public static void write(State state, OutputStream out) throws IOException {
        HostProto.CatalogHead.newBuilder()
                .setLastNumber(state.lastNumber())
                .setHosts(state.hosts().size())
                .setGroups(state.groups().size())
                .setFormat(format(state))
                .build()
                .writeDelimitedTo(out);
        for (HostEntry host : state.hosts()) {
            toProto(state.upgraded() ? host : host.inFirstFormat()).writeDelimitedTo(out);
        }
        for (GroupEntry group : state.groups()) {
            toProto(group, state.upgraded()).writeDelimitedTo(out);
        }
    }

    private static int format(State state) {
        if (!state.upgraded()) {
            return 0;
        }
        return state.groups().stream().anyMatch(GroupEntry::needsThirdFormat)
                        || state.hosts().stream().anyMatch(host -> host.successor() != 0)
                ? THIRD_FORMAT
                : SECOND_FORMAT;
    }

    public static State read(InputStream in) throws IOException {
        HostProto.CatalogHead head = HostProto.CatalogHead.parseFrom(nextPart(in));
        boolean upgraded = head.getFormat() == SECOND_FORMAT || head.getFormat() == THIRD_FORMAT;
        if (!upgraded && head.getFormat() != 0) {
            throw HeaderFields.bad("a catalog of format " + head.getFormat() + ", which this version does not know");
        }
        List<HostEntry> hosts = new ArrayList<>();
        while (hosts.size() < head.getHosts()) {
            hosts.add(fromProto(HostProto.HostEntry.parseFrom(nextPart(in))));
        }
        List<GroupEntry> groups = new ArrayList<>();
        while (groups.size() < head.getGroups()) {
            GroupEntry group = fromProto(HostProto.GroupEntry.parseFrom(nextPart(in)));
            groups.add(upgraded ? group : group.inFirstFormat());
        }
        return new State(head.getLastNumber(), hosts, groups, upgraded);
    }

    /**
     * Reads a length-prefixed message. Protobuf's own method is not used, because it accepts a message that is
     * truncated between two fields.
     */
    private static byte[] nextPart(InputStream in) throws IOException {
        int first = in.read();
        int length = first < 0 ? -1 : CodedInputStream.readRawVarint32(first, in);
        byte[] part = in.readNBytes(Math.max(0, length));
        if (part.length != length) {
            throw HeaderFields.bad("a catalog that ends too early");
        }
        return part;
    }

    private static HostProto.HostEntry toProto(HostEntry host) {
        return HostProto.HostEntry.newBuilder()
                .setId(host.id())
                .setStorageId(host.storageId())
                .addAllTypes(host.types())
                .setGroupsMax(host.groupsMax())
                .setRetired(host.retired())
                .setZone(host.zone())
                .setSuccessor(host.successor())
                .setRole(
                        switch (host.role()) {
                            case UNKNOWN -> HostProto.HostRole.HOST_ROLE_UNSPECIFIED;
                            case FULL -> HostProto.HostRole.HOST_ROLE_FULL;
                            case WITNESS -> HostProto.HostRole.HOST_ROLE_WITNESS;
                        })
                .build();
    }

    private static HostProto.GroupEntry toProto(GroupEntry group, boolean upgraded) {
        HostProto.GroupEntry.Builder proto = HostProto.GroupEntry.newBuilder()
                .setId(group.id())
                .setType(group.type())
                .setName(group.name())
                .addAllInitialMembers(group.initialMembers())
                .setPreferred(group.preferred())
                .setEnding(group.ending());
        for (GroupEntry.Placement placement : group.placements()) {
            proto.addPlacementsBuilder()
                    .setMember(placement.member())
                    .setNumber(placement.number())
                    .setLeaving(placement.leaving());
        }
        if (upgraded) {
            proto.setReplicas(group.replicas()).setMoves(group.moves());
            proto.getChangeBuilder()
                    .setNumber(group.change().number())
                    .addAllFormerHosts(group.change().formerHosts())
                    .setFormerReplicas(group.change().formerReplicas())
                    .setSmallest(group.change().smallest());
            if (!group.seed().equals(GroupEntry.Seed.NONE)) {
                proto.setSeed(toProto(group.seed()));
            }
            if (group.failure().exists()) {
                proto.setFailure(toProto(group.failure()));
            }
        }
        return proto.build();
    }

    private static Create fromProto(HostProto.CatalogCommand.Create create) throws WireException {
        return new Create(
                create.getType().intern(),
                create.getName(),
                replicas(create),
                create.getHeardList(),
                create.getIsDefault(),
                fromProto(create.getSeed()));
    }

    private static HostProto.Seed toProto(GroupEntry.Seed seed) {
        return HostProto.Seed.newBuilder()
                .setSlot(seed.slot())
                .setDigest(seed.digest())
                .build();
    }

    private static GroupEntry.Seed fromProto(HostProto.Seed seed) {
        return seed.getDigest() == 0 ? GroupEntry.Seed.NONE : new GroupEntry.Seed(seed.getSlot(), seed.getDigest());
    }

    private static HostProto.MoveFailure toProto(GroupEntry.Failure failure) {
        return HostProto.MoveFailure.newBuilder()
                .setMember(failure.member())
                .setReason(failure.reason())
                .build();
    }

    private static GroupEntry.Failure fromProto(HostProto.MoveFailure failure) {
        return failure.getMember() == 0
                ? GroupEntry.Failure.NONE
                : new GroupEntry.Failure(failure.getMember(), failure.getReason());
    }

    private static List<Integer> hosts(HostProto.CatalogCommand.Place command) throws WireException {
        try {
            return GroupEntry.checkHosts(command.getHostsList());
        } catch (IllegalArgumentException e) {
            throw HeaderFields.bad(String.valueOf(e.getMessage()));
        }
    }

    private static int replicas(HostProto.CatalogCommand.Create command) throws WireException {
        if (command.getReplicas() < 1) {
            throw HeaderFields.bad("a group of " + command.getReplicas() + " replicas");
        }
        return command.getReplicas();
    }

    private static HostEntry fromProto(HostProto.HostEntry host) throws WireException {
        HostEntry.Role role = switch (host.getRole()) {
            case HOST_ROLE_UNSPECIFIED -> HostEntry.Role.UNKNOWN;
            case HOST_ROLE_FULL -> HostEntry.Role.FULL;
            case HOST_ROLE_WITNESS -> HostEntry.Role.WITNESS;
            case UNRECOGNIZED -> throw HeaderFields.bad("a host with the unknown role " + host.getRoleValue());
        };
        return new HostEntry(
                host.getId(),
                host.getStorageId(),
                host.getTypesList(),
                host.getGroupsMax(),
                host.getRetired(),
                host.getZone(),
                role,
                host.getSuccessor());
    }

    private static GroupEntry fromProto(HostProto.GroupEntry group) {
        HostProto.GroupEntry.Change proto = group.getChange();
        Change change = new Change(
                proto.getNumber(), proto.getFormerHostsList(), proto.getFormerReplicas(), proto.getSmallest());
        return new GroupEntry(
                group.getId(),
                group.getType().intern(),
                group.getName(),
                group.getInitialMembersList(),
                group.getPlacementsList().stream()
                        .map(one -> new GroupEntry.Placement(one.getMember(), one.getNumber(), one.getLeaving()))
                        .toList(),
                group.getPreferred(),
                group.getEnding(),
                group.getReplicas(),
                group.getMoves(),
                change.equals(Change.NONE) ? Change.NONE : change, // Idle groups share one instance.
                fromProto(group.getSeed()),
                fromProto(group.getFailure()));
    }
}
