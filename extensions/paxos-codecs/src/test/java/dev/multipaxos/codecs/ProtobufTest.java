package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Int64Value;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Struct;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.Value;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.codecs.proto.Legacy;
import dev.multipaxos.codecs.proto.Legacy.Ticket;
import dev.multipaxos.codecs.proto.Lite;
import dev.multipaxos.codecs.proto.Shop.Color;
import dev.multipaxos.codecs.proto.Shop.Item;
import dev.multipaxos.codecs.proto.Shop.Maps;
import dev.multipaxos.codecs.proto.Shop.Order;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** Checks that the protobuf codec decodes all of a command, or refuses it. */
class ProtobufTest {
    private static final Codec<Order> ORDERS = Protobuf.codec(Order.parser());
    private static final Codec<Ticket> TICKETS = Protobuf.codec(Ticket.parser());
    private static final Codec<Lite.Order> LITE = Protobuf.codec(Lite.Order.parser());
    private static final Item PLAIN = Item.newBuilder().setName("plain").build();
    private static final Ticket TICKET = Ticket.newBuilder().setId(1).build();
    private static final int SECRET = 4711;

    private static UnknownFieldSet varint(int number, long value) {
        return UnknownFieldSet.newBuilder()
                .addField(
                        number,
                        UnknownFieldSet.Field.newBuilder().addVarint(value).build())
                .build();
    }

    private static Item itemWithField(int number) {
        return PLAIN.toBuilder().setUnknownFields(varint(number, SECRET)).build();
    }

    /** {@return orders that hold an item in each place, except in an {@code Any}} */
    private static List<Order> holding(Item item) {
        return List.of(
                Order.newBuilder().setItem(item).build(),
                Order.newBuilder().addItems(PLAIN).addItems(item).build(),
                Order.newBuilder().putNamed("a", PLAIN).putNamed("b", item).build(),
                Order.newBuilder().setVoucher(item).build(),
                Order.newBuilder().setParent(Order.newBuilder().setItem(item)).build());
    }

    private static List<Order> holdingColor(int number) {
        return List.of(
                Order.newBuilder().setColorValue(number).build(),
                Order.newBuilder().addColors(Color.RED).addColorsValue(number).build(),
                Order.newBuilder().putPaletteValue("a", number).build());
    }

    private static Order packing(Any any) {
        return Order.newBuilder().setDetail(any).build();
    }

    private static Bytes bytes(MessageLite message) {
        return Bytes.wrap(message.toByteArray());
    }

    /** A result, or a command from before the check, is still decoded. */
    private static <M extends MessageLite> void assertRefused(Codec<M> codec, MessageLite sent, String... parts) {
        Bytes bytes = bytes(sent);
        M decoded = codec.decode(bytes);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> codec.decodeExactly(bytes))
                .withMessageContainingAll(parts)
                .withMessageNotContaining("" + SECRET);
        assertThatIllegalArgumentException().isThrownBy(() -> codec.decodeAtVersion(bytes, 9));
        assertThatThrownBy(() -> codec.encodeExactly(decoded))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContainingAll(parts);
        assertThat(codec.decode(codec.encode(decoded))).isEqualTo(decoded);
    }

    private static <M extends MessageLite> void assertAccepted(Codec<M> codec, MessageLite sent) {
        M decoded = codec.decode(bytes(sent));
        assertThat(codec.decodeExactly(bytes(sent))).isEqualTo(decoded);
        assertThat(codec.decodeAtVersion(bytes(sent), 0)).isEqualTo(decoded);
        assertThat(codec.encodeExactly(decoded)).isEqualTo(codec.encode(decoded));
    }

    private static void assertNeedsVersion2(Codec<Order> codec, Order order, String element) {
        Bytes bytes = codec.encodeExactly(order);
        assertThatThrownBy(() -> codec.decodeAtVersion(bytes, 1))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessage(element + " needs version 2 of the application");
        assertThat(codec.decodeAtVersion(bytes, 2)).isEqualTo(order);
        assertThat(codec.decodeExactly(bytes)).isEqualTo(order);
    }

    @Test
    void anUnknownFieldIsRefusedAtAnyDepth() {
        assertRefused(
                ORDERS,
                Order.newBuilder().setUnknownFields(varint(33, SECRET)).build(),
                "shop.Order has a field with the number 33");
        holding(itemWithField(3)).forEach(order -> assertRefused(ORDERS, order, "shop.Item", "number 3"));
    }

    /** The generated code of a group would call deprecated methods. */
    @Test
    void aGroupIsCheckedLikeAMessage() throws DescriptorValidationException {
        FileDescriptorProto.Builder file = Legacy.getDescriptor().toProto().toBuilder();
        file.getMessageTypeBuilder(0).getFieldBuilder(2).setType(FieldDescriptorProto.Type.TYPE_GROUP);
        Descriptor type =
                FileDescriptor.buildFrom(file.build(), new FileDescriptor[0]).findMessageTypeByName("Ticket");
        Codec<DynamicMessage> codec =
                Protobuf.codec(DynamicMessage.getDefaultInstance(type).getParserForType());
        IntFunction<Ticket> seatWithField = number -> TICKET.toBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(
                                Ticket.SEAT_FIELD_NUMBER,
                                UnknownFieldSet.Field.newBuilder()
                                        .addGroup(varint(number, SECRET))
                                        .build())
                        .mergeVarintField(Ticket.KINDS_FIELD_NUMBER, 1)
                        .build())
                .build();

        assertAccepted(codec, seatWithField.apply(1));
        assertRefused(codec, seatWithField.apply(2), "legacy.Ticket.Seat", "number 2");
    }

    @Test
    void aDynamicMessageIsCheckedLikeAGeneratedOne() {
        Codec<DynamicMessage> codec = Protobuf.codec(
                DynamicMessage.getDefaultInstance(Order.getDescriptor()).getParserForType());
        holding(itemWithField(3)).forEach(order -> assertRefused(codec, order, "shop.Item"));
        holding(PLAIN).forEach(order -> assertAccepted(codec, order));
    }

    @Test
    void aFieldThatHasChangedItsTypeIsRefused() {
        holding(itemWithField(Item.NOTE_FIELD_NUMBER))
                .forEach(order -> assertRefused(ORDERS, order, "shop.Item.note is encoded as another type"));
    }

    @Test
    void anUnknownEnumValueIsRefused() {
        holdingColor(SECRET).forEach(order -> assertRefused(ORDERS, order, "a value of shop.Color"));
        for (int field : new int[] {Ticket.KIND_FIELD_NUMBER, Ticket.KINDS_FIELD_NUMBER}) {
            Ticket ticket =
                    TICKET.toBuilder().setUnknownFields(varint(field, SECRET)).build();
            assertRefused(TICKETS, ticket, "a value of legacy.Ticket.Kind");
        }
    }

    @Test
    void anExtensionIsRefused() {
        Ticket extended =
                TICKET.toBuilder().setExtension(Legacy.surcharge, SECRET).build();
        assertRefused(TICKETS, TICKET.toBuilder().setNext(extended).build(), "legacy.Ticket has the extension 100");
        assertThatThrownBy(() -> TICKETS.encodeExactly(extended)).isInstanceOf(PaxosException.NotExecuted.class);
    }

    @Test
    void knownFieldsAreAccepted() {
        assertAccepted(ORDERS, Order.getDefaultInstance());
        holding(PLAIN).forEach(order -> assertAccepted(ORDERS, order));
        holdingColor(Color.BLUE_VALUE).forEach(order -> assertAccepted(ORDERS, order));
        assertAccepted(ORDERS, Order.newBuilder().addCounts(-1).setRank(0).build());
        assertAccepted(
                TICKETS,
                TICKET.toBuilder()
                        .setSeat(Ticket.Seat.newBuilder().setRow(3))
                        .setNext(TICKET)
                        .addKinds(Ticket.Kind.SINGLE)
                        .build());
        assertThat(ORDERS.decodeExactly(Bytes.wrap(new byte[1]))).isNull();
    }

    @Test
    void aListIsAcceptedWhetherOrNotItIsPacked() {
        for (int field : new int[] {Order.COLORS_FIELD_NUMBER, Order.COUNTS_FIELD_NUMBER}) {
            assertAccepted(ORDERS, varint(field, 1));
        }
    }

    @Test
    void theDeepestMessageThatTheParserReadsIsAccepted() {
        Order order = Order.getDefaultInstance();
        for (int depth = 0; depth < 100; depth++) {
            order = Order.newBuilder().setParent(order).build();
        }
        assertAccepted(ORDERS, order);
    }

    @Test
    void reservedNumbersAreSkipped() {
        for (int number : new int[] {20, 30, 32}) {
            assertAccepted(ORDERS, varint(number, 1));
        }
        holding(itemWithField(20)).forEach(order -> assertAccepted(ORDERS, order));
        holdingColor(5).forEach(order -> assertAccepted(ORDERS, order));
        holdingColor(6).forEach(order -> assertAccepted(ORDERS, order));
        holdingColor(7).forEach(order -> assertRefused(ORDERS, order, "shop.Color"));
        assertAccepted(
                TICKETS,
                TICKET.toBuilder()
                        .setUnknownFields(varint(Ticket.KIND_FIELD_NUMBER, 5))
                        .build());
    }

    @Test
    void oneOptionAcceptsEverythingThatIsUnknown() {
        Codec<Order> codec = Protobuf.codec(
                Order.parser(), options -> options.acceptUnknownFields().since(2, "Order.discount"));
        holding(itemWithField(3)).forEach(order -> assertAccepted(codec, order));
        holding(itemWithField(Item.NOTE_FIELD_NUMBER)).forEach(order -> assertAccepted(codec, order));
        holdingColor(SECRET).forEach(order -> assertAccepted(codec, order));
        assertAccepted(codec, packing(Any.pack(TICKET)));
        assertNeedsVersion2(codec, Order.newBuilder().setDiscount(30).build(), "the field shop.Order.discount");
        assertAccepted(
                Protobuf.codec(Ticket.parser(), Protobuf.Options::acceptUnknownFields),
                TICKET.toBuilder().setExtension(Legacy.surcharge, 1).build());
        assertAccepted(Protobuf.codec(Lite.Order.parser(), Protobuf.Options::acceptUnknownFields), varint(33, 1));
    }

    @Test
    void aNewFieldWaitsForItsVersion() {
        Codec<Order> orders = Protobuf.codec(Order.parser(), options -> options.since(2, "Order.discount"));
        assertNeedsVersion2(orders, Order.newBuilder().setDiscount(30).build(), "the field shop.Order.discount");
        assertAccepted(orders, Order.newBuilder().setPrice(100).setDiscount(0).build());

        Codec<Order> codec = Protobuf.codec(
                Order.parser(), options -> options.since(2, "shop.Item.note").since(2, "Order.rank"));
        Item noted = PLAIN.toBuilder().setNote("new").build();
        holding(noted).forEach(order -> assertNeedsVersion2(codec, order, "the field shop.Item.note"));
        assertNeedsVersion2(codec, packing(Any.pack(noted)), "the field shop.Item.note");
        assertNeedsVersion2(codec, Order.newBuilder().setRank(0).build(), "the field shop.Order.rank");
        holding(PLAIN).forEach(order -> assertAccepted(codec, order));
    }

    @Test
    void aNewEnumValueOrTypeWaitsForItsVersion() {
        Codec<Order> codec = Protobuf.codec(
                Order.parser(),
                options -> options.since(2, "Color.BLUE")
                        .allowInAny(Ticket.getDescriptor())
                        .since(2, "legacy.Ticket"));
        holdingColor(Color.BLUE_VALUE)
                .forEach(order -> assertNeedsVersion2(codec, order, "the constant shop.Color.BLUE"));
        holdingColor(Color.RED_VALUE).forEach(order -> assertAccepted(codec, order));
        assertNeedsVersion2(codec, packing(Any.pack(TICKET)), "the type legacy.Ticket");
    }

    @Test
    void everyMisspelledNameIsReported() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Protobuf.codec(
                        Order.parser(),
                        options -> options.since(2, "discount")
                                .since(2, "Order.price")
                                .since(3, "Color.GREEN")))
                .withMessageContaining("[discount, Color.GREEN]");
    }

    @Test
    void theMessageInAnAnyIsChecked() {
        Order packed = packing(Any.pack(itemWithField(3)));
        assertRefused(ORDERS, packed, "shop.Item", "number 3");
        assertRefused(ORDERS, packing(Any.pack(packed)), "shop.Item", "number 3");
        Any truncated = Any.pack(PLAIN).toBuilder()
                .setValue(PLAIN.toByteString().substring(0, 3))
                .build();
        assertRefused(ORDERS, packing(truncated), "cannot decode");

        assertAccepted(ORDERS, packing(Any.pack(PLAIN, "example.com/types")));
        assertAccepted(ORDERS, packing(Any.pack(Int64Value.of(1))));
        assertAccepted(ORDERS, packing(Any.getDefaultInstance()));
    }

    @Test
    void anAnyOfAnUnknownTypeIsRefusedUntilTheTypeIsAllowed() {
        Order order = packing(Any.pack(TICKET));
        assertRefused(ORDERS, order, "the type legacy.Ticket", "allowInAny");
        assertRefused(
                ORDERS, packing(Any.newBuilder().setTypeUrl("a\n" + SECRET).build()), "a type that", "allowInAny");
        assertAccepted(Protobuf.codec(Order.parser(), options -> options.allowInAny(Ticket.getDescriptor())), order);
    }

    @Test
    void endlessNestingInAnAnyIsRefused() {
        Any any = Any.pack(PLAIN);
        for (int depth = 0; depth < 2_000; depth++) {
            any = Any.pack(any);
        }
        assertRefused(ORDERS, packing(any), "levels of nesting");
    }

    private static Maps maps(int... keys) {
        Maps.Builder maps = Maps.newBuilder();
        for (int key : keys) {
            maps.putStrings("k" + key, key)
                    .putInts(key, key)
                    .putUints(key, key)
                    .putSints(key, key)
                    .putFixeds(key, key)
                    .putLongs((long) key << 32, key)
                    .putSlongs(key, key)
                    .putFixedLongs(key, key)
                    .putFlags(key > 0, 1);
        }
        Maps inner = maps.build();
        return maps.putNested("b", inner).putNested("a", inner).build();
    }

    @Test
    void theMapsInAnAnyOrADynamicMessageAreSortedLikeAllOthers() throws IOException {
        Maps maps = maps(300, -1, 0, 7, -200);
        Bytes sorted = Protobuf.codec(Maps.parser()).encode(maps);
        assertThat(bytes(maps)).isNotEqualTo(sorted);

        Order order = ORDERS.decode(ORDERS.encodeExactly(packing(Any.pack(Any.pack(maps)))));
        Any inner = order.getDetail().unpack(Any.class);
        assertThat(inner.getValue()).isEqualTo(ByteString.copyFrom(sorted.toArray()));
        assertThat(inner.unpack(Maps.class)).isEqualTo(maps);

        DynamicMessage dynamic = DynamicMessage.parseFrom(Maps.getDescriptor(), maps.toByteString());
        assertThat(Protobuf.codec(dynamic.getParserForType()).encodeExactly(dynamic))
                .isEqualTo(sorted);
    }

    /** Members with different versions of the library compare the bytes of their results. */
    @Test
    void aResultKeepsTheBytesOfItsAny() {
        Value value = Value.getDefaultInstance();
        Any any = Any.pack(
                Struct.newBuilder().putFields("b", value).putFields("a", value).build());
        assertThat(Protobuf.codec(Any.parser()).encode(any)).isEqualTo(bytes(any));
    }

    @Test
    void damagedBytesAreAcceptedOnlyIfTheParserKnowsAllOfThem() {
        Order.Builder all = packing(Any.pack(maps(2, 1))).toBuilder();
        holding(PLAIN).forEach(all::mergeFrom);
        holdingColor(Color.BLUE_VALUE).forEach(all::mergeFrom);
        byte[] intact = all.build().toByteArray();
        SplittableRandom random = new SplittableRandom(1);
        int accepted = 0;
        for (int round = 0; round < 20_000; round++) {
            byte[] damaged = intact.clone();
            damaged[random.nextInt(damaged.length)] = (byte) random.nextInt(256);
            Order order;
            try {
                order = ORDERS.decodeExactly(Bytes.wrap(damaged));
            } catch (IllegalArgumentException refused) {
                continue;
            }
            accepted++;
            assertThat(order.getUnknownFields().asMap().keySet()).isSubsetOf(20, 30, 31, 32);
            Bytes again = ORDERS.encodeExactly(order);
            assertThat(ORDERS.encodeExactly(ORDERS.decodeExactly(again))).isEqualTo(again);
        }
        assertThat(accepted).isBetween(1_000, 19_000);
    }

    @Test
    void aLiteMessageWithAnUnknownFieldOrEnumValueIsRefused() {
        assertRefused(LITE, Order.newBuilder().setDiscount(SECRET).build(), "Lite$Order");
        holding(itemWithField(3)).forEach(order -> assertRefused(LITE, order, "Lite$Item"));
        holdingColor(SECRET).forEach(order -> assertRefused(LITE, order, "Lite$Color"));

        assertAccepted(LITE, Order.getDefaultInstance());
        holding(PLAIN).forEach(order -> assertAccepted(LITE, order));
        holdingColor(Color.BLUE_VALUE).forEach(order -> assertAccepted(LITE, order));
    }

    @Test
    void aLiteMessageCannotDeclareVersions() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Protobuf.codec(Lite.Order.parser(), options -> options.since(2, "Order.price")))
                .withMessageContainingAll("lite message", "decodeAtVersion");
    }
}
