package dev.multipaxos.rocksdb;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractComparator;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.MergeOperator;
import org.rocksdb.NativeComparatorWrapper;

/** The options of a column family. This class remembers the settings for which RocksDB's Java API has no getter. */
final class FamilyOptions extends ColumnFamilyOptions {
    private BuiltinComparator builtin = BuiltinComparator.BYTEWISE_COMPARATOR;
    private @Nullable AbstractComparator custom; // takes precedence over builtin
    private @Nullable MergeOperator operator;
    private String operatorName = ""; // At most one of operator and operatorName is set.
    private String prefixExtractor = "";

    FamilyOptions(ColumnFamilyOptions defaults) {
        super(defaults);
    }

    @Override
    public ColumnFamilyOptions setComparator(BuiltinComparator comparator) {
        builtin = comparator;
        custom = null;
        return super.setComparator(comparator);
    }

    @Override
    public ColumnFamilyOptions setComparator(AbstractComparator comparator) {
        custom = comparator;
        return super.setComparator(comparator);
    }

    @Override
    public ColumnFamilyOptions setMergeOperator(MergeOperator mergeOperator) {
        operator = mergeOperator;
        operatorName = "";
        return super.setMergeOperator(mergeOperator);
    }

    @Override
    public ColumnFamilyOptions setMergeOperatorName(String name) {
        operator = null;
        operatorName = name;
        return super.setMergeOperatorName(name);
    }

    /**
     * Sets a capped extractor instead, which differs only in that a shorter key is its own prefix. RocksDB's hash
     * memtables and hash indexes do not find keys that have no prefix. See decision 77.
     */
    @Override
    public ColumnFamilyOptions useFixedLengthPrefixExtractor(int bytes) {
        prefixExtractor = "useFixedLengthPrefixExtractor(" + bytes + ")";
        return super.useCappedPrefixExtractor(bytes);
    }

    @Override
    public ColumnFamilyOptions useCappedPrefixExtractor(int bytes) {
        prefixExtractor = "useCappedPrefixExtractor(" + bytes + ")";
        return super.useCappedPrefixExtractor(bytes);
    }

    /** {@return the comparator, unless it is one of RocksDB's two built-in comparators} */
    @Nullable
    AbstractComparator customComparator() {
        return custom;
    }

    boolean isReverseBytewise() {
        return custom == null && builtin == BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR;
    }

    /** {@return the name of the comparator; for a native comparator, which does not tell its name, its class} */
    String comparatorName() {
        if (custom == null) {
            return builtin.name();
        }
        return custom instanceof NativeComparatorWrapper ? custom.getClass().getName() : custom.name();
    }

    boolean hasMergeOperator() {
        return operator != null || !operatorName.isEmpty();
    }

    void copyMergeOperatorTo(ColumnFamilyOptions target) {
        if (operator != null) {
            target.setMergeOperator(operator);
        } else {
            target.setMergeOperatorName(operatorName);
        }
    }

    /** {@return the remembered settings that are not defaults, each as a call of its setter} */
    List<String> rememberedSettings() {
        List<String> settings = new ArrayList<>();
        if (custom != null || isReverseBytewise()) {
            settings.add("setComparator(" + comparatorName() + ")");
        }
        if (operator != null) {
            settings.add("setMergeOperator(" + MergeOperatorId.of(operator) + ")");
        } else if (!operatorName.isEmpty()) {
            settings.add("setMergeOperatorName(" + operatorName + ")");
        }
        if (!prefixExtractor.isEmpty()) {
            settings.add(prefixExtractor);
        }
        return settings;
    }
}
