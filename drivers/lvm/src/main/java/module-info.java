import org.jspecify.annotations.NullMarked;

/// The LVM of a host as a storage system.
@NullMarked
module io.lumeo.lvm {
  requires transitive io.lumeo.storage;
  requires transitive io.lumeo.commands;
  requires transitive io.lumeo.filesystem;
  requires io.lumeo.helper;
  requires tools.jackson.core;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.lvm;

  opens io.lumeo.lvm to
      io.lumeo.storage;
  opens io.lumeo.lvm.execution to
      io.lumeo.storage;
  opens io.lumeo.lvm.inventory to
      io.lumeo.storage;
  opens io.lumeo.lvm.transfer to
      io.lumeo.storage;
  opens io.lumeo.lvm.inspection to
      io.lumeo.storage;
  opens io.lumeo.lvm.health to
      io.lumeo.storage;
  opens io.lumeo.lvm.plan to
      io.lumeo.storage;
  opens io.lumeo.lvm.report to
      io.lumeo.storage;
}
