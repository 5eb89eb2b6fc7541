import { Component, type ReactNode } from 'react';
import { Button } from './panel.js';
import ui from './ui.module.css';

interface Props {
  /** What cannot be shown, for example `This page`. The error message starts with this text. */
  readonly what: string;
  readonly heading: 'h1' | 'h2';
  /** When this value changes, the component tries to show the content again. */
  readonly resetKey?: string;
  readonly children: ReactNode;
}

interface State {
  readonly resetKey: string | undefined;
  readonly error?: unknown;
  readonly hasFailed: boolean;
}

/**
 * Shows a message in place of content that cannot be shown. Without this component, React would remove the complete page. The usual reasons
 * are a file that cannot be loaded, and data from a node with a newer version than the page.
 */
export class ErrorBoundary extends Component<Props, State> {
  override state: State = { resetKey: this.props.resetKey, hasFailed: false };

  static getDerivedStateFromError(error: unknown): Partial<State> {
    return { error, hasFailed: true };
  }

  static getDerivedStateFromProps({ resetKey }: Props, state: State): State | null {
    return state.resetKey === resetKey ? null : { resetKey, hasFailed: false };
  }

  override render(): ReactNode {
    const { what, heading: Heading, children } = this.props;
    if (!this.state.hasFailed) return children;
    return (
      <div className={ui.message} role="alert">
        <Heading>{what} cannot be shown</Heading>
        <p>Try again when the node responds. If that does not help, reload the page.</p>
        <p className={ui.quiet}>{String(this.state.error)}</p>
        <Button small onClick={() => this.setState({ hasFailed: false })}>
          Try again
        </Button>{' '}
        <Button small onClick={() => window.location.reload()}>
          Reload
        </Button>
      </div>
    );
  }
}
