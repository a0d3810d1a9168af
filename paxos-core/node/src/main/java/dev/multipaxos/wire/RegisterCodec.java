package dev.multipaxos.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.core.Voter;
import dev.multipaxos.wire.proto.MembersProto;
import dev.multipaxos.wire.proto.MembersProto.Voters;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Encodes and decodes membership changes and the membership state. Stateless and thread-safe. */
public final class RegisterCodec {

    private static final int IN_COUNTING = -1;
    private static final int ZONE_MAX = 63;

    private static final Parser<MembersProto.Contact> CONTACT = HeaderFields.parser(MembersProto.Contact.parser());

    private RegisterCodec() {}

    static Bytes encode(Value.Reconfigure value) {
        return Bytes.wrap(MembersProto.Reconfigure.newBuilder()
                .setChange(value.change())
                .setBase(value.base())
                .setMembers(toProto(value.members()))
                .build()
                .toByteArray());
    }

    static Bytes encode(Value.Settled value) {
        return Bytes.wrap(MembersProto.Settled.newBuilder()
                .setVersion(value.version())
                .build()
                .toByteArray());
    }

    static Value.Settled settled(Bytes body) throws WireException {
        return new Value.Settled(
                HeaderFields.slot(parse("end of a change", HeaderFields.parser(MembersProto.Settled.parser()), body)
                        .getVersion()));
    }

    /** Encodes the membership state. */
    public static Bytes encode(Register register) {
        MembersProto.Register.Builder proto = MembersProto.Register.newBuilder()
                .setVersion(register.version())
                .setMembers(toProto(register.members()));
        Configuration former = register.former();
        if (former != null) {
            proto.setFormer(toProto(former));
        }
        for (int i = 0; i < register.named().count(); i++) {
            proto.addNamed((int) register.named().first(i));
            proto.addNamed((int) register.named().last(i));
        }
        for (Register.Change change : register.changes()) {
            proto.addChanges(MembersProto.Change.newBuilder().setId(change.id()).setSlot(change.slot()));
        }
        return Bytes.wrap(proto.build().toByteArray());
    }

    /**
     * Decodes untrusted bytes in the format of {@link #encode(Register)}.
     *
     * @throws WireException if the bytes are invalid
     */
    public static Register decode(Bytes bytes) throws WireException {
        return MembersReader.register(bytes);
    }

    // Member addresses and membership change requests.

    public static MembersProto.Contact toProto(Contact contact) {
        return MembersProto.Contact.newBuilder()
                .setNode(contact.node())
                .setAddress(contact.address())
                .setBootCount(contact.bootCount())
                .setPriority(contact.priority())
                .setKind(contact.kind().number())
                .setZone(contact.zone())
                .build();
    }

    public static List<Contact> contacts(List<MembersProto.Contact> protos) throws WireException {
        List<Contact> contacts = new ArrayList<>();
        for (MembersProto.Contact proto : protos) {
            contacts.add(contact(proto));
        }
        return contacts;
    }

    private static Contact contact(MembersProto.Contact proto) throws WireException {
        if (proto.getAddress().isEmpty()) {
            throw HeaderFields.bad("node " + proto.getNode() + " has no address");
        }
        return new Contact(
                HeaderFields.node("a member", proto.getNode()),
                proto.getAddress(),
                HeaderFields.notNegative("the boot count", proto.getBootCount()),
                proto.getPriority(),
                Contact.Kind.of(proto.getKind()),
                zone(proto.getZone()));
    }

    /**
     * Checks the length of a zone name. The check is needed because a node announces its zone name, and that name may
     * be written to the log when the node becomes a member.
     */
    public static String zone(String name) throws WireException {
        if (name.length() > ZONE_MAX) {
            throw HeaderFields.bad("a zone name of " + name.length() + " characters; the maximum is " + ZONE_MAX);
        }
        return name;
    }

    /** Reads contacts up to the end of the message. Each contact is validated before the next is allocated. */
    public static List<Contact> readContacts(CodedInputStream in) throws IOException {
        List<Contact> contacts = new ArrayList<>();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag == (MembersProto.Contacts.CONTACTS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED)) {
                contacts.add(contact(HeaderFields.readMessage(in, CONTACT)));
            } else {
                HeaderFields.skip(in, tag);
            }
        }
        return contacts;
    }

    public static MembersProto.ChangeRequest toProto(ChangeRequest changeRequest) {
        MembersProto.ChangeRequest.Builder proto = MembersProto.ChangeRequest.newBuilder()
                .setChange(changeRequest.change())
                .setBase(changeRequest.base())
                .addAllRemoved(changeRequest.removed())
                .addAllAdded(changeRequest.added())
                .setWithdrawn(changeRequest.withdrawn())
                .setAutomatic(changeRequest.automatic());
        Boolean zones = changeRequest.zones();
        return zones == null
                ? proto.setPhase1(changeRequest.phase1())
                        .setPhase2(changeRequest.phase2())
                        .build()
                : proto.setPhase1(IN_COUNTING)
                        .setCounting(MembersProto.Counting.newBuilder()
                                .setZones(zones)
                                .setPhase1(changeRequest.phase1())
                                .setPhase2(changeRequest.phase2()))
                        .build();
    }

    public static ChangeRequest changeRequest(MembersProto.ChangeRequest proto) throws WireException {
        for (List<Integer> named : List.of(proto.getRemovedList(), proto.getAddedList())) {
            if (named.size() > Configuration.MEMBERS_MAX) {
                throw HeaderFields.bad(
                        "a change of " + named.size() + " members; the maximum is " + Configuration.MEMBERS_MAX);
            }
            for (int node : named) {
                HeaderFields.node("a member", node);
            }
        }
        boolean counted = proto.hasCounting();
        MembersProto.Counting counting = proto.getCounting();
        return new ChangeRequest(
                proto.getChange(),
                HeaderFields.notNegative("the base version of a change request", proto.getBase()),
                Set.copyOf(new TreeSet<>(proto.getRemovedList())),
                Set.copyOf(new TreeSet<>(proto.getAddedList())),
                (int) HeaderFields.notNegative("a quorum", counted ? counting.getPhase1() : proto.getPhase1()),
                (int) HeaderFields.notNegative("a quorum", counted ? counting.getPhase2() : proto.getPhase2()),
                proto.getWithdrawn(),
                counted ? counting.getZones() : null,
                proto.getAutomatic());
    }

    public static MembersProto.Progress toProto(ChangeStatus progress) {
        return MembersProto.Progress.newBuilder()
                .setChange(progress.change())
                .setNode(progress.node())
                .setSlots(progress.slots())
                .setWhy(progress.why())
                .setRefused(progress.refused())
                .setSlot(progress.slot())
                .setSettled(progress.settled())
                .setGoverns(progress.governs())
                .build();
    }

    public static ChangeStatus progress(MembersProto.Progress proto) throws WireException {
        return new ChangeStatus(
                proto.getChange(),
                (int) HeaderFields.notNegative("the awaited node", proto.getNode()),
                HeaderFields.notNegative("the number of remaining slots", proto.getSlots()),
                PeerText.oneLine(proto.getWhy()),
                proto.getRefused(),
                HeaderFields.notNegative("the slot of a change", proto.getSlot()),
                proto.getSettled(),
                proto.getGoverns());
    }

    private static Voters toProto(Configuration members) {
        Quorums quorums = members.quorums();
        Voters.Builder voters = Voters.newBuilder()
                .setQuorumSystem(
                        members.hasZones()
                                ? BootstrapConfig.ZONES
                                : quorums.equals(Quorums.majority(quorums.voters()))
                                        ? MembersReader.MAJORITY
                                        : MembersReader.FLEXIBLE)
                .setPhase1(quorums.phase1())
                .setPhase2(quorums.phase2());
        for (Voter voter : members.voters()) {
            voters.addVoters(MembersProto.Voter.newBuilder()
                    .setNode(voter.node())
                    .setStorage(voter.storage())
                    .setRole(MembersReader.VOTES)
                    .setZone(voter.zone()));
        }
        return voters.build();
    }

    private static <T> T parse(String what, Parser<T> parser, Bytes bytes) throws WireException {
        try {
            return parser.parseFrom(bytes.array(), bytes.offset(), bytes.length());
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid(what, e);
        }
    }
}
