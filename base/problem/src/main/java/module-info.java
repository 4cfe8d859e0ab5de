import org.jspecify.annotations.NullMarked;

/// Problems as data: codes, severities, typed remedies and the English message catalog.
@NullMarked
module io.lumeo.problem {
  requires transitive com.fasterxml.jackson.annotation;
  requires static transitive org.jspecify;

  exports io.lumeo.problem;

  uses io.lumeo.problem.RemedyCommandFormatter;
}
