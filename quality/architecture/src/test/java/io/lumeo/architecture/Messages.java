package io.lumeo.architecture;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeModel;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.classfile.instruction.ThrowInstruction;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Extracts the server's messages from its class files, as `xgettext` does from sources. The unit
/// is a clause, with `{1}`, `{2}` where values are put in; `translator.ts` splits texts the same
/// way.
final class Messages {
  /// The packages and classes whose texts can reach the console.
  private static final Pattern SPEAKS =
      Pattern.compile(
          "io/lumeo/(accounts|agent|alerts|audit|ceph|commands|configuration|copies|forecasts|lvm|oidc"
              + "|http|policies|pools|reports|rest|state|storage|block/(FileDevice|Descriptor)"
              + "|buckets|s3/(AccessKeys|Buckets)|doctor/InventoryChecks"
              + "|cluster/(datanode|driver|gateway|master|metadata|network|protocol|store)"
              + "|cluster/node/(\\w+Wiring|DiskFolders|HeartbeatWatch|OpenDisks|RevertCheck)"
              + "|thin/(Volumes?|VolumeRules|Pool|PoolFiles|PoolState|Catalogue|Superblock|PoolMetadata"
              + "|DeviceTrees|MappingNode|MetadataCheck)\\b"
              + "|persistentdata/(Block(Cache|Checksum|Kind)|BTree(Difference|Node)|\\w+SpaceMap"
              + "|OverflowTree|TransactionManager)\\b"
              + "|server/(ServedPool|PoolExports)).*");

  /// Classes among them that write for other readers.
  private static final Pattern SILENT =
      Pattern.compile(
          ".*/(Metric\\w*|OpenApi|PrometheusRules|AutoscalerImport|helper/\\w+|RollingUpgrade"
              + "|metadata/(File(Changes|Image|Invariants|Paths)|SegmentChanges)"
              + "|master/File(Collector|Service)|ceph/Scripts"
              + "|metadata/(Invariants|StateImage|\\w*Codec|Decoder|Encoder|Frames))\\b.*");

  /// Calls whose texts are for logs, programmers and reference documents.
  private static final Pattern NOT_SHOWN =
      Pattern.compile(
          "java/lang/(System\\$Logger|IllegalStateException|AssertionError)\\..*"
              + "|java/util/regex/Pattern\\.compile"
              + "|java/time/format/.*|org/jdbi/.*|io/lumeo/rest/Route\\.of"
              + "|io/lumeo/cluster/\\w+/Metrics\\..*");

  /// Calls whose last text describes a setting in the schema.
  private static final Pattern DESCRIBES =
      Pattern.compile(
          "io/lumeo/configuration/Section\\.(of|optional|defaulting|section|list|secret)");

  private static final Pattern BETWEEN_CLAUSES =
      Pattern.compile("(?<! )[.;:?](?:\\s+|$)|\\n|(?<=[a-z])\\.\u0001$");
  private static final Pattern VALUES =
      Pattern.compile("(?:\u0001|%(?:\\d\\$)?[-+,\\d.]*[scdfx])+");
  private static final Pattern PROSE = Pattern.compile("(^|[ (])[A-Za-z][a-z]+($|[ ,)'])");
  private static final Pattern CODE =
      Pattern.compile(
          "^\\s*[A-Z]{2,} [A-Za-z_(*]+ ?[A-Z=(,]| = \\?| LIKE |SELECT |[<|\\\\]|\\[\\^|\\.\\*|^lumeo |^--?[a-z]");

  private Messages() {}

  /// Each clause, with the class that says it.
  static SortedMap<String, String> all() {
    var clauses = new TreeMap<String, String>();
    for (var file : Production.classFiles()) {
      var model = parse(file);
      var name = model.thisClass().asInternalName();
      if (SPEAKS.matcher(name).matches() && !SILENT.matcher(name).matches()) {
        model.methods().stream()
            .flatMap(method -> method.code().stream())
            .flatMap(code -> texts(code).stream())
            .flatMap(Messages::clauses)
            .forEach(clause -> clauses.putIfAbsent(clause, name));
      }
    }
    return clauses;
  }

  private static ClassModel parse(Path file) {
    try {
      return ClassFile.of().parse(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// The strings of a method, but for those that a statement hands to a call that shows nothing.
  private static List<String> texts(CodeModel code) {
    var texts = new ArrayList<String>();
    int settled = 0;
    for (var element : code) {
      switch (element) {
        case ConstantInstruction constant when constant.constantValue() instanceof String text ->
            texts.add(text);
        case InvokeDynamicInstruction call
            when call.name().equalsString("makeConcatWithConstants") ->
            texts.add((String) call.bootstrapArgs().getFirst());
        case InvokeInstruction call when is(call, DESCRIBES) ->
            texts.subList(Math.max(settled, texts.size() - 1), texts.size()).clear();
        case InvokeInstruction call when is(call, NOT_SHOWN) ->
            texts.subList(settled, texts.size()).clear();
        case InvokeInstruction call
            when call.owner().asInternalName().startsWith("io/lumeo/")
                && call.type().stringValue().endsWith("V") ->
            settled = texts.size();
        case StoreInstruction _, ReturnInstruction _, ThrowInstruction _ -> settled = texts.size();
        default -> {}
      }
    }
    return texts;
  }

  private static boolean is(InvokeInstruction call, Pattern methods) {
    return methods.matcher(call.owner().asInternalName() + "." + call.name()).matches();
  }

  private static Stream<String> clauses(String text) {
    if (text.contains("\n") && text.endsWith("\n")) {
      return Stream.empty(); // a text block: SQL, CSS or a script
    }
    // A fragment is joined to something at run time.
    var whole =
        text.replaceFirst("^(?=,| [^A-Z])", "\u0001").replaceFirst("(?<![.;:?]) $", " \u0001");
    return BETWEEN_CLAUSES
        .splitAsStream(whole.strip().replaceAll("\\{[Tt]erm} (\\{vg}/)?\\{pool}", "{pool}"))
        .filter(clause -> clause.contains(" ") && !CODE.matcher(clause).find())
        .map(Messages::numbered)
        .filter(clause -> PROSE.matcher(clause).find());
  }

  private static String numbered(String clause) {
    var count = new AtomicInteger();
    return VALUES
        .matcher(clause.replace("%%", "\u0002"))
        .replaceAll(_ -> "{" + count.incrementAndGet() + "}")
        .replace('\u0002', '%');
  }
}
