/// The pipeline that admits, applies and audits every change.
package io.lumeo.agent.change;
