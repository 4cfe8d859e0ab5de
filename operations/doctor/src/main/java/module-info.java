import org.jspecify.annotations.NullMarked;

/// The doctor: the problems of a host, worst first, with the commands that fix them.
@NullMarked
module io.lumeo.doctor {
  requires transitive io.lumeo.alerts;
  requires transitive io.lumeo.storage;
  requires io.lumeo.policies;
  requires static transitive org.jspecify;

  exports io.lumeo.doctor;
}
