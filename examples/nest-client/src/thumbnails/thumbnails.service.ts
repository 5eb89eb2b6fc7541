import { hostname } from 'node:os';
import { BadRequestException, Injectable } from '@nestjs/common';
import { ConfigService } from '@nestjs/config';
import sharp from 'sharp';

export interface Thumbnail {
  readonly png: Buffer;
  /** The machine that has made it. */
  readonly host: string;
}

/** An ordinary provider. It runs in workers on all machines of the cluster, and knows nothing about that. */
@Injectable()
export class Thumbnails {
  constructor(private readonly config: ConfigService) {}

  /** @throws BadRequestException if the data is no image. The caller of the application gets the status 400 for it. */
  async make(image: Buffer): Promise<Thumbnail> {
    const width = Number(this.config.get('THUMBNAIL_WIDTH', '64'));
    try {
      return { png: await sharp(image).resize(width).png().toBuffer(), host: hostname() };
    } catch (cause) {
      throw new BadRequestException('the body is not an image', { cause });
    }
  }
}
