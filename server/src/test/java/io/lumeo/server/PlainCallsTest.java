package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFile.StackMapsOption;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeModel;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class PlainCallsTest {
  private static final String CLASS = ".class";

  /// Lumeo, and those of its libraries that have something to replace.
  private static final List<String> PACKAGES = List.of("io.lumeo.", "org.jdbi.", "io.prometheus.");

  @Test
  void recordsSwitchesAndComparatorsAnswerAsTheJdksDo() throws Exception {
    var loader = new Loader(awkwardCases());

    var plain = loader.loadClass(AwkwardCases.class.getName()).getConstructor().newInstance();

    assertThat(plain).isNotInstanceOf(AwkwardCases.class);
    assertThat(((Supplier<?>) plain).get()).isEqualTo(new AwkwardCases().get());
  }

  @Test
  void comparatorsAreNotTheJdks() throws Exception {
    var plain = new Loader(awkwardCases()).loadClass(AwkwardCases.class.getName());

    var comparator = plain.getMethod("byLength").invoke(null);

    assertThat(comparator.getClass().getName()).isEqualTo(PlainComparator.class.getName());
  }

  @Test
  void onlyAShapeThatIsNotKnownIsLeftToTheJdk() throws IOException {
    var left = new HashMap<String, List<String>>();

    awkwardCases().forEach((name, bytes) -> left.put(name, generatedAtEachStart(bytes)));

    left.values().removeIf(List::isEmpty);
    assertThat(left)
        .isEqualTo(Map.of(AwkwardCases.Qualified.class.getName(), List.of("typeSwitch")));
  }

  @Test
  void theSameClassGivesTheSameBytes() throws IOException {
    var original = bytesOf(AwkwardCases.class);

    assertThat(PlainCalls.in(original)).isEqualTo(PlainCalls.in(original)).isNotEqualTo(original);
  }

  @Test
  void everyChangedClassPassesTheVerifier() throws Exception {
    var classes = new HashMap<String, byte[]>();
    for (var part : System.getProperty("java.class.path").split(":", -1)) {
      var path = Path.of(part);
      if (Files.isRegularFile(path)) {
        try (var archive = FileSystems.newFileSystem(path)) {
          addChanged(archive.getPath("/"), classes);
        }
      } else {
        addChanged(path, classes);
      }
    }
    var loader = new Loader(classes);

    for (var name : classes.keySet()) {
      try {
        loader.verify(name);
      } catch (NoClassDefFoundError e) {
        // Another module's fixture may need a library that is not here: unchanged, it fails too.
        assertThatThrownBy(() -> new Loader(Map.of()).verify(name), "%s: %s", name, e)
            .isInstanceOf(NoClassDefFoundError.class);
      }
    }

    assertThat(classes).hasSizeGreaterThan(300);
  }

  @Test
  void theVerifierWouldNoticeLostStackMaps() throws IOException {
    var format = ClassFile.of(StackMapsOption.DROP_STACK_MAPS);
    var damaged =
        format.transformClass(
            format.parse(bytesOf(AwkwardCases.class)),
            ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL));
    var name = AwkwardCases.class.getName();

    assertThatThrownBy(() -> new Loader(Map.of(name, damaged)).verify(name))
        .isInstanceOf(VerifyError.class);
  }

  private static void addChanged(Path root, Map<String, byte[]> classes) throws IOException {
    for (var name : PACKAGES) {
      var folder = root.resolve(name.replace('.', '/'));
      if (Files.exists(folder)) {
        addChanged(root, folder, classes);
      }
    }
  }

  private static void addChanged(Path root, Path folder, Map<String, byte[]> classes)
      throws IOException {
    try (var files = Files.walk(folder)) {
      for (var file : files.filter(each -> each.toString().endsWith(CLASS)).toList()) {
        var original = Files.readAllBytes(file);
        var plain = PlainCalls.in(original);
        if (!Arrays.equals(plain, original)) {
          classes.put(root.relativize(file).toString().replace(CLASS, "").replace('/', '.'), plain);
        }
      }
    }
  }

  private static Map<String, byte[]> awkwardCases() throws IOException {
    var classes = new HashMap<String, byte[]>();
    for (var type : AwkwardCases.class.getNestMembers()) {
      classes.put(type.getName(), PlainCalls.in(bytesOf(type)));
    }
    return classes;
  }

  private static List<String> generatedAtEachStart(byte[] classFile) {
    return ClassFile.of().parse(classFile).methods().stream()
        .flatMap(method -> method.code().stream())
        .flatMap(CodeModel::elementStream)
        .filter(InvokeDynamicInstruction.class::isInstance)
        .map(InvokeDynamicInstruction.class::cast)
        .filter(call -> call.bootstrapMethod().owner().packageName().equals("java.lang.runtime"))
        .map(call -> call.name().stringValue())
        .toList();
  }

  private static byte[] bytesOf(Class<?> type) throws IOException {
    return bytesOf(type.getName());
  }

  private static byte[] bytesOf(String name) throws IOException {
    var file = "/" + name.replace('.', '/') + CLASS;
    try (var bytes = Objects.requireNonNull(PlainCalls.class.getResourceAsStream(file), file)) {
      return bytes.readAllBytes();
    }
  }

  /// Defines all classes of those packages itself, as a package cannot span loaders; some as it is
  /// told.
  private static final class Loader extends ClassLoader {
    private final Map<String, byte[]> changed;

    Loader(Map<String, byte[]> changed) {
      super(PlainCalls.class.getClassLoader());
      this.changed = changed;
    }

    /// The JVM links a class before it tells its constructors, and runs none of its code.
    void verify(String name) throws ClassNotFoundException {
      assertThat(loadClass(name).getConstructors()).isNotNull();
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (PACKAGES.stream().noneMatch(name::startsWith)) {
        return super.loadClass(name, resolve);
      }
      var loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      try {
        var bytes = changed.containsKey(name) ? changed.get(name) : bytesOf(name);
        return defineClass(name, bytes, 0, bytes.length);
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }
}
