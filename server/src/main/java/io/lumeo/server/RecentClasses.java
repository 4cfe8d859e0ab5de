package io.lumeo.server;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFile.ClassHierarchyResolverOption;
import java.lang.classfile.ClassFile.StackMapsOption;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/// Rewrites a library's classes in this JDK's format. Classes from before Java 6 have no stack
/// maps, so an AOT cache refuses them and each process verifies them again, slowly.
final class RecentClasses {
  /// The first whose classes must have stack maps.
  private static final int FIRST_WITH_STACK_MAPS = 50;

  private static final String CLASS = ".class";

  private final Map<String, byte[]> entries;

  private final ClassFile format;

  private RecentClasses(Map<String, byte[]> entries) {
    this.entries = entries;
    var own =
        ClassHierarchyResolver.ofResourceParsing(type ->
            Optional.ofNullable(entries.get(internalName(type.descriptorString()) + CLASS))
                .map(ByteArrayInputStream::new)
                .orElse(null));
    this.format =
        ClassFile.of(
            StackMapsOption.GENERATE_STACK_MAPS,
            ClassHierarchyResolverOption.of(own.orElse(ClassHierarchyResolver.defaultResolver())));
  }

  private static String internalName(String descriptor) {
    return descriptor.substring(1, descriptor.length() - 1);
  }

  /// Rewrites a library in place.
  ///
  /// @param arguments the jar, which is replaced if it holds classes that are too old
  public static void main(String[] arguments) throws IOException {
    rewrite(Path.of(arguments[0]));
  }

  static void rewrite(Path jar) throws IOException {
    var entries = new LinkedHashMap<String, byte[]>();
    try (var archive = new ZipFile(jar.toFile())) {
      for (var entry : archive.stream().toList()) {
        entries.put(entry.getName(), archive.getInputStream(entry).readAllBytes());
      }
    }
    if (entries.entrySet().stream().anyMatch(RecentClasses::isOld)) {
      new RecentClasses(entries).write(jar);
    }
  }

  private static boolean isOld(Map.Entry<String, byte[]> entry) {
    var bytes = entry.getValue();
    return entry.getKey().endsWith(CLASS)
        && (Byte.toUnsignedInt(bytes[6]) << 8 | Byte.toUnsignedInt(bytes[7]))
            < FIRST_WITH_STACK_MAPS;
  }

  private void write(Path jar) throws IOException {
    var written = Files.createTempFile(jar.toAbsolutePath().getParent(), "recent", null);
    try (var archive = new ZipOutputStream(Files.newOutputStream(written))) {
      for (var entry : entries.entrySet()) {
        var copy = new ZipEntry(entry.getKey());
        copy.setTime(0); // the same jar each time
        archive.putNextEntry(copy);
        archive.write(isOld(entry) ? recent(format.parse(entry.getValue())) : entry.getValue());
      }
    }
    Files.setPosixFilePermissions(written, Files.getPosixFilePermissions(jar));
    Files.setLastModifiedTime(written, Files.getLastModifiedTime(jar)); // a package fixes the times
    Files.move(written, jar, StandardCopyOption.ATOMIC_MOVE);
  }

  private byte[] recent(ClassModel old) {
    var version = ClassFileVersion.of(ClassFile.latestMajorVersion(), 0);
    return format.transformClass(
        old,
        ClassTransform.transformingMethodBodies((code, element) -> code.with(element))
            .andThen((type, element) ->
                type.with(element instanceof ClassFileVersion ? version : element)));
  }
}
