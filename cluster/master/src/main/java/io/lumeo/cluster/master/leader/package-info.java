/// A leader's term, its proposals, and the requests of operators.
package io.lumeo.cluster.master.leader;
